# The members are the groups actorha_hosts and actorha_witness. These variables have no default:
#   actorha_package          the package file on the controller; a member of another architecture needs its own
#   actorha_cluster          the cluster's name
#   actorha_fence            as for actorha init --fence
#   actorha_notify           as for --notify: a mail address, local-mail or none
# These depend on the fence device:
#   actorha_fence_user, actorha_fence_password, and for each host actorha_plug. Put them in single quotes
# And each member may have these in the inventory:
#   actorha_name             the default is its name in the inventory, up to the first dot
#   actorha_address          the default is ansible_host, or else its name in the inventory

# The answers that init proposes at a terminal.
actorha_watchdog: "{{ actorha_fence | lower in ['ipmi', 'redfish', 'watchdog'] }}"
actorha_dashboard: true
actorha_disable_sleep: true
actorha_add_vms: true

# Further options of actorha init. They are logged, so they must hold no secret.
actorha_init_options: []

# Packages that are installed with ActorHa.
actorha_other_packages: "{{ ['ipmitool'] if actorha_fence | lower == 'ipmi' else [] }}"
