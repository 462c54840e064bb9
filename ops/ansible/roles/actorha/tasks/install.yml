- name: Copy the package
  ansible.builtin.copy:
    src: "{{ actorha_package }}"
    dest: "{{ actorha_package_copy }}"
    mode: "0644"

- name: Compare it with what is installed
  ansible.builtin.shell: |
    set -e
    installed=$(dpkg-query --show --showformat '${Version}' actorha)
    dpkg --compare-versions "$installed" ge "$(dpkg-deb --field {{ actorha_package_copy }} Version)"
    for name in actorha {{ actorha_other_packages | map('quote') | join(' ') }}; do
      test "$(dpkg-query --show --showformat '${db:Status-Status}' "$name")" = installed
    done
  register: actorha_installed
  check_mode: false
  changed_when: false
  failed_when: false

# Proxmox VE's enterprise repository fails without a subscription. The installation says so if it lacks a package.
- name: Update the package lists
  ansible.builtin.command: apt-get update
  when: actorha_installed.rc != 0
  changed_when: true
  failed_when: false

# The module apt would install etcd-server first, which then starts on ActorHa's ports. An upgrade restarts one agent at a time.
- name: Install it with its dependencies
  ansible.builtin.command:
    argv: "{{ ['apt-get', 'install', '--yes', actorha_package_copy] + actorha_other_packages }}"
  environment:
    DEBIAN_FRONTEND: noninteractive
  when: actorha_installed.rc != 0
  changed_when: true
  throttle: 1
