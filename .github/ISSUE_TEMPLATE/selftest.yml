name: Self-test report
description: Tell us how the self-test went on your hardware, whether it passed or failed.
body:
  - type: markdown
    attributes:
      value: >
        Read docs/selftest.md before you run `actorha selftest`, because it cuts the power of your hosts.
        If it says that two processes have written, a VM has run twice. Report that **privately**, as SECURITY.md describes.
  - type: dropdown
    id: result
    attributes:
      label: Result
      options: [Passed, Failed, Refused to start, Interrupted]
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: Paste the file from `--report FILE`, which has no names, addresses or secrets. If there is none, paste the message.
    validations:
      required: true
  - type: textarea
    id: hardware
    attributes:
      label: Hardware
      description: Add what the report lacks, such as the fence device's model and firmware, or the storage server.
  - type: textarea
    id: notes
    attributes:
      label: Notes
      description: Which options did you use? Was anything unclear, or did you have to repair anything afterwards?
