name: Fault
description: ActorHa did something wrong, or the manual is wrong.
body:
  - type: markdown
    attributes:
      value: >
        Report a vulnerability, a way to run a VM twice, or a way to power off a healthy host **privately**, as SECURITY.md describes.
        This issue is public, so remove passwords, tokens, and any names or addresses that you do not want to publish.
  - type: textarea
    id: fault
    attributes:
      label: What happened?
      description: Say what you did, what happened, and what you had expected. Quote messages in full.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: Give the output of `actorha --version`, for each member if they differ.
    validations:
      required: true
  - type: textarea
    id: site
    attributes:
      label: Your site
      description: Name the hypervisor and its version, the number of hosts, the storage and the fence device.
  - type: textarea
    id: output
    attributes:
      label: Status and history
      description: Paste the output of `actorha status`, and that of `actorha history` around the time of the fault.
      render: text
  - type: textarea
    id: doctor
    attributes:
      label: Findings
      description: Attach the file that `actorha doctor --bundle FILE` writes. It contains no secrets.
