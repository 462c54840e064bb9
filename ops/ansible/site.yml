# ansible-playbook -i inventory.yml site.yml; see docs/install.md.
- name: Set up an ActorHa cluster
  hosts: actorha_hosts:actorha_witness
  become: true
  any_errors_fatal: true
  roles:
    - actorha
