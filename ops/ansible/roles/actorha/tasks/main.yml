- name: Check that all hosts take part
  ansible.builtin.assert:
    that: groups.actorha_hosts is subset(ansible_play_hosts)
    fail_msg: A host that is left out may have a cluster already. Run this role on all of actorha_hosts.
    quiet: true
  run_once: true

- name: Check that YAML has read the fence password as text
  ansible.builtin.assert:
    that: actorha_fence_password is not number and actorha_fence_password is not none
    fail_msg: YAML has read actorha_fence_password as a number, a truth value or a comment. Put it in single quotes.
    quiet: true
  when: actorha_fence_password is defined

- name: Install the package
  ansible.builtin.import_tasks: install.yml

- name: Look for a member's files
  ansible.builtin.stat:
    path: /etc/actorha/{{ item }}
    get_checksum: false
  loop: [actorha.conf, joining]
  register: actorha_files

- name: Note whether this machine has joined
  ansible.builtin.set_fact:
    actorha_has_joined: "{{ actorha_files.results[0].stat.exists and not actorha_files.results[1].stat.exists }}"

- name: Refuse to create a second cluster
  ansible.builtin.assert:
    that: actorha_first in actorha_joined or not actorha_joined
    fail_msg: "{{ actorha_first }} is no member, but others are. To let it join again, use actorha member replace (docs/recover.md)."
    quiet: true
  run_once: true

- name: Say what check mode leaves out
  ansible.builtin.debug:
    msg: "Without --check, this machine would run actorha {{ 'init' if inventory_hostname == actorha_first else 'join' }}."
  changed_when: true
  when: ansible_check_mode and not actorha_has_joined

- name: Create the cluster
  ansible.builtin.import_tasks: init.yml
  when: not ansible_check_mode and inventory_hostname == actorha_first and actorha_joined != ansible_play_hosts

- name: Join the cluster
  ansible.builtin.import_tasks: join.yml
  when: not ansible_check_mode and inventory_hostname != actorha_first and not actorha_has_joined
