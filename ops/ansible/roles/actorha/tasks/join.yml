# etcd takes one new member at a time.
- name: Run actorha join
  vars:
    actorha_tokens: "{{ (hostvars[actorha_first].actorha_init.stdout | from_json).tokens | items2dict('member', 'token') }}"
  ansible.builtin.command:
    argv: [actorha, join, --json, --token-file, "-", --add-vms, "{{ actorha_add_vms | bool | ternary('yes', 'no') }}"]
    stdin: "{{ actorha_tokens[actorha_name | default(inventory_hostname_short) | lower] | default(' ') }}"
  register: actorha_join
  changed_when: actorha_join.rc == 0 and (actorha_join.stdout | from_json).changed
  failed_when: false
  no_log: true
  throttle: 1

- name: Show the messages of join
  ansible.builtin.debug:
    var: actorha_join.stderr_lines
  failed_when: actorha_join.rc != 0
