# shellcheck shell=bash
# The steps of ops/stock-lab with libvirt, NFS and the BMCs.
# shellcheck disable=SC2016,SC2154 # Scripts in single quotes are expanded in the machine. machines.sh sets lab and hosts.

uefi_log=/var/log/libvirt/qemu/uefi-serial.log

play_selftest() { on witness 'actorha selftest --yes --storage /srv/vms --move-guests'; }

# Its variable store and its TPM's state are where libvirt puts them, on the host's own disk, so it stays there. root_squash keeps libvirt
# from sharing them. It needs neither, and declaring them lets the failover show that the other host's AppArmor allows new ones.
play_uefi() {
  install_guest pve1 uefi --boot uefi --tpm default --serial pty,log.file=$uefi_log
  on pve1 'actorha vm add uefi --yes; actorha vm set uefi stop-grace=0s'
  await "the reason why uefi stays" shows status 'UEFI variables'
  on pve1 'variables=$(virsh dumpxml uefi | sed -n "s,.*>\(.*\)</nvram>,\1,p")
    actorha vm set uefi "shared-devices=$variables,/var/lib/libvirt/swtpm/$(virsh domuuid uefi)"'
  await_protection uefi
}

# fail_over HOST GUEST…: switches it off through its BMC, as the tutorial does.
fail_over() {
  local guest
  await_hosts
  for guest in "${@:2}"; do await_protection "$guest"; done
  on "$1" 'journalctl --sync; sync'
  on witness "ipmitool -I lanplus -C 3 -H $(bmc_of "$1") -U fencer -P lab-password chassis power off"
  for guest in "${@:2}"; do await_guest "$guest" "$(other_than "$1")"; done
  step "failed over from $1: ${*:2}"
}

switch_on() {
  on witness "actorha power on $1 --yes"
  await_boot "$1"
}

# pve2 has never had the UEFI guest. That guest is stopped afterwards, because it keeps a processor busy.
play_failover() {
  fail_over pve1 mail uefi
  switch_on pve1
  await "the firmware's first output" on pve2 "test -s $uefi_log"
  place uefi pve1
  on pve1 'virsh destroy uefi'
}

# pve1 has old images below its mount point, like a host whose guests were once local.
play_no_mount() {
  local guest
  for guest in mail wiki; do place $guest pve2; done
  on pve1 'umount /srv/vms; truncate -s 64M /srv/vms/{mail,wiki}.img; chown libvirt-qemu: /srv/vms/*.img'
  await "the alarm" shows status '/srv/vms'
  on pve2 'journalctl --sync; sync'
  power_off pve2
  await "the proof" shows status '^pve2 +host .* no, off'
  # A start would come within this time.
  on pve1 'for _ in {1..15}; do sleep 1; test -z "$(pgrep qemu-system)"; done'
  on witness 'actorha vm list'
  on pve1 'mount /srv/vms'
  for guest in mail wiki; do await_guest $guest pve1; done
  step "failed over from pve2 once the share was there: mail wiki"
  switch_on pve2
}

# make_package VERSION: one with a configuration file that differs in each version.
make_package() {
  local tree=$lab/package
  mkdir -p "$tree"/{DEBIAN,etc} "$lab/apt"
  printf 'Package: lab-tool\nVersion: %s\nArchitecture: all\nMaintainer: lab\nDescription: test\n' "$1" >"$tree/DEBIAN/control"
  echo /etc/lab-tool.conf >"$tree/DEBIAN/conffiles"
  echo "version $1" >"$tree/etc/lab-tool.conf"
  # As an upgrade of systemd or libc6 does.
  printf '#!/bin/sh\n[ -z "$2" ] || systemctl daemon-reexec\n' | install /dev/stdin "$tree/DEBIAN/postinst"
  dpkg-deb --build "$tree" "$lab/apt" >/dev/null
}

# offer_update HOST: with the manual's update command.
offer_update() {
  tar -C "$lab" -c apt | run_on "$1" tar -C /srv -xm
  grep -m 1 'member.update-command =' "$repository/docs/operate.md" | run_on "$1" 'cat >>/etc/actorha/actorha.conf'
  on "$1" 'echo "deb [trusted=yes] file:/srv/apt ./" >/etc/apt/sources.list
    dpkg -i /srv/apt/lab-tool_1_all.deb
    echo edited >/etc/lab-tool.conf
    systemctl restart actorha-agent'
}

play_update() {
  local began
  make_package 1
  make_package 2
  (cd "$lab/apt" && apt-ftparchive packages . >Packages)
  each "${hosts[*]}" offer_update
  await_hosts
  await "the plan" on pve1 'actorha cluster update --dry-run'
  began=$(now_ms)
  # The connection ends with the reboot of pve1.
  on pve1 'actorha cluster update --yes' || true
  each "${hosts[*]}" await_reset "$began"
  await "the update's end" on pve1 'journalctl -b -u actorha-update | grep "All hosts are updated"'
  on "${hosts[*]}" 'test "$(dpkg-query -W -f "\${Status} \${Version}" lab-tool)" = "install ok installed 2"
    grep -qx edited /etc/lab-tool.conf'
}

# Covers all boots so far.
play_apparmor() {
  on "${hosts[*]}" 'grep -qx "libvirtd (enforce)" /sys/kernel/security/apparmor/profiles
    for process in $(pgrep qemu-system); do grep -x "libvirt-.* (enforce)" /proc/$process/attr/current; done
    journalctl -o cat _TRANSPORT=kernel _TRANSPORT=audit >kernel.log
    grep -q "apparmor=.STATUS" kernel.log
    ! grep "apparmor=.DENIED" kernel.log'
}
