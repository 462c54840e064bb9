- name: Run init with the fence password in a file
  block:
    - name: Write the fence password
      ansible.builtin.copy:
        content: "{{ actorha_fence_password }}"
        dest: "{{ actorha_password_file }}"
        mode: "0600"
      when: actorha_fence_password is defined
      no_log: true
      diff: false

    - name: Run actorha init
      ansible.builtin.command:
        cmd: "{{ lookup('ansible.builtin.template', 'init.j2') }}"
      register: actorha_init
      changed_when: actorha_init.rc == 0 and (actorha_init.stdout | from_json).changed
      failed_when: false
      no_log: true
  always:
    - name: Remove the fence password
      ansible.builtin.file:
        path: "{{ actorha_password_file }}"
        state: absent

# With --json, the messages hold no secret.
- name: Show the messages of init
  ansible.builtin.debug:
    var: actorha_init.stderr_lines
  failed_when: actorha_init.rc != 0

- name: Keep the dashboard's password for root
  ansible.builtin.copy:
    content: "{{ (actorha_init.stdout | from_json).dashboardPassword }}\n"
    dest: /root/actorha-dashboard.password
    mode: "0600"
  when: (actorha_init.stdout | from_json).dashboardPassword is string
  no_log: true
  diff: false
