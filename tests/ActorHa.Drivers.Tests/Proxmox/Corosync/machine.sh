#!/bin/bash
# machine.sh FOLDER NAME COMMAND…: a machine of a real corosync cluster, in namespaces that have no link to this machine's network.
#   NAME is witness (192.0.2.13, which also is the switch), ash (.11), elm (.12) or oak (.14).
#   FOLDER has corosync.conf, and takes the logs.
#   boot        runs the machine until the standard input is closed, which ends all its processes at once
#   qnetd       starts the QDevice's server
#   systemctl   "restart" restarts corosync-qdevice; anything else does nothing
#   pvecm       "expected N" and "status" run corosync-quorumtool, as Proxmox VE's program does
#   Any other command runs on the machine.
set -eu
folder=$1 name=$2
shift 2
PATH=$PATH:/usr/sbin:/sbin
log=$folder/$name.log

inside() { nsenter --target "$(cat "$folder/$name.pid")" --net --mount --ipc --pid "$@"; }

# Proxmox VE's file system shows the quorum in the mode of its folders.
follow_quorum() {
  while sleep 0.2; do
    if corosync-quorumtool -s >/dev/null 2>&1; then mode=755; else mode=555; fi
    chmod $mode "$folder/nodes/$name/qemu-server"
  done
}

case $1 in
  boot) exec unshare --net --mount --ipc --pid --fork --kill-child bash "$0" "$folder" "$name" init ;;
  init)
    # /proc is still the outer one, and so shows the outer process IDs.
    read -r pid _ </proc/self/stat
    for own in /run /dev/shm /var/lib/corosync /etc/corosync; do mount -t tmpfs none $own; done
    mkdir /run/corosync-qdevice /run/corosync-qnetd
    cp "$folder/corosync.conf" /etc/corosync
    ip link set lo up
    if [ "$name" = witness ]; then
      ip link add lan type bridge
      number=13
    else
      switch=/proc/$(cat "$folder/witness.pid")/ns/net port=port$pid
      case $name in ash) number=11 ;; elm) number=12 ;; *) number=14 ;; esac
      ip link add lan type veth peer name "$port" netns "$switch"
      nsenter --net="$switch" ip link set "$port" master lan up
    fi
    ip link set lan address "02:00:00:00:00:$number" up
    ip address add "192.0.2.$number/24" dev lan
    mount -t proc none /proc
    echo "$pid" >"$folder/$name.pid"
    [ "$name" = witness ] || corosync -f >>"$log" 2>&1 &
    [ "$name" != ash ] || follow_quorum &
    echo booted
    cat >/dev/null ;;
  qnetd) inside setsid --fork corosync-qnetd -f -s off >>"$log" 2>&1 ;;
  systemctl) [ "$2" != restart ] || inside setsid --fork bash "$0" "$folder" "$name" qdevice >>"$log" 2>&1 ;;
  qdevice)
    [ ! -e /run/qdevice ] || kill "$(cat /run/qdevice)" || true
    echo $$ >/run/qdevice
    exec flock --no-fork /run/qdevice corosync-qdevice -f ;;
  pvecm) if [ "$2" = expected ]; then inside corosync-quorumtool -e "$3"; else inside corosync-quorumtool -s; fi ;;
  *) inside "$@" ;;
esac
