# An example: two hosts with IPMI, and a witness. roles/actorha/defaults/main.yml explains the variables.
actorha_hosts:
  hosts:
    pve1:
      ansible_host: 192.0.2.11
      actorha_plug: "192.0.2.21"
    pve2:
      ansible_host: 192.0.2.12
      actorha_plug: "192.0.2.22"
actorha_witness:
  hosts:
    witness:
      ansible_host: 192.0.2.13
all:
  vars:
    ansible_user: root
    actorha_package: ../../artifacts/actorha_0.9.0_amd64.deb
    actorha_cluster: office
    actorha_fence: ipmi
    actorha_fence_user: fencer
    actorha_notify: admin@example.org
    actorha_init_options: [--mail-server, "mail.example.org:25"]
