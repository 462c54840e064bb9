actorha_first: "{{ groups.actorha_hosts[0] }}"
actorha_package_copy: /var/cache/actorha.deb
actorha_password_file: /run/actorha-fence.password
actorha_joined: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('actorha_has_joined') | map(attribute='inventory_hostname') | list }}
