# ops/package inserts this file into each maintainer script.

etcd_unit=/etc/systemd/system/etcd.service
# Exists while the mask of etcd.service is this package's.
mask_record=/var/lib/actorha-package/etcd-masked
# Written by "actorha watchdog setup": Proxmox VE's units that it has masked, the driver's options, and that it has changed the boot files.
watchdog_record=/var/lib/actorha-package/watchdog-units
watchdog_options=/etc/modprobe.d/actorha-watchdog.conf
watchdog_boot=/var/lib/actorha-package/watchdog-boot
# Also written by it: keeps systemd from feeding the timer during a reboot.
watchdog_manager=/etc/systemd/system.conf.d/zz-actorha-watchdog.conf

has_systemd() { [ -d /run/systemd/system ]; }

reload_units() { if has_systemd; then systemctl daemon-reload || true; fi; }

# Such a member runs other programs than this package's, until "actorha init --adopt". Its services and files are not the package's.
is_installed_by_hand() {
  [ -f /etc/systemd/system/actorha-agent.service ] && ! grep -q '^ExecStart=/usr/lib/actorha/' /etc/systemd/system/actorha-agent.service
}
