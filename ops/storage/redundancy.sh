# ops/storage-lab redundancy: a port of a bond and a path to a guest's LUN die and return, on rainbowdash's own kernel.
# That host does not run the guest, so the volume is not active there. dmsetup makes the multipath device, and does what multipathd would.
# shellcheck shell=bash

# await_alarm TEXT: until the witness shows the alarm with that text; without a text, until it shows none.
await_alarm() {
  local began=$SECONDS alarms
  while true; do
    alarms=$(run_on witness 'actorha status --json' </dev/null | grep 'has lost redundancy' || true)
    if [ -n "$1" ]; then [[ $alarms != *"$1"* ]] || break; else [ -n "$alarms" ] || break; fi
    [ $((SECONDS - began)) -lt 600 ] || fail "expected ${1:-no alarm}, found ${alarms:-no alarm}"
    sleep 3
  done
  step "${1:-the alarm has ended}"
}

# A second iSCSI session gives the LUN a second path. LVM is told to use only the multipath device.
make_redundant() {
  on rainbowdash 'modprobe -a bonding veth dm-multipath dm-round-robin
    ip link add bond0 type bond mode active-backup miimon 100
    for port in port1 port2; do ip link add $port type veth peer name to-$port; ip link set $port master bond0; ip link set to-$port up; done
    ip link set bond0 up
    iscsiadm -m session -r "$(iscsiadm -m session | sed "s/.*\[\(.*\)\].*/\1/")" --op new >/dev/null
    until [ -e /dev/sdb ]; do sleep 1; done
    udevadm settle
    echo "0 $(blockdev --getsz /dev/sda) multipath 0 0 1 1 round-robin 0 2 1 /dev/sda 1 /dev/sdb 1" | dmsetup create san --uuid mpath-lab
    echo "devices { global_filter = [ \"r|^/dev/sd|\" ] }" >/etc/lvm/lvmlocal.conf'
}

redundancy_trials() {
  local before
  on witness 'timeout 600 sh -c "until actorha status | grep -q ^lvm.*running; do sleep 2; done"'
  make_redundant
  before=$(run_on applejack 'pgrep -f qemu-system-x86_6[4]' </dev/null)
  on rainbowdash 'ip link set to-port2 down; dmsetup message san 0 fail_path /dev/sdb'
  await_alarm 'the bond bond0 has 1 of 2 ports (no link on port2); the multipath device san has 1 of 2 paths (failed: sdb)'
  on rainbowdash 'ip link set to-port2 up
    dmsetup reload san --table "0 $(blockdev --getsz /dev/sda) multipath 0 0 1 1 round-robin 0 1 1 /dev/sda 1"; dmsetup resume san'
  await_alarm 'redundancy: the multipath device san has 1 of 2 paths (the others have disappeared)'
  on rainbowdash 'rm /var/lib/actorha/multipath-paths'
  await_alarm ''
  [ "$(run_on applejack 'pgrep -f qemu-system-x86_6[4]' </dev/null)" = "$before" ] || fail "the guest was restarted or moved"
  [ "$(run_on rainbowdash 'journalctl -u actorha-agent | grep -c "has lost redundancy: the bond"' </dev/null)" = 1 ] ||
    fail "the alarm was not logged exactly once"
}
