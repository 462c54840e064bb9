#!/bin/bash
# Process 1 of a lab host. Mounts what a boot mounts, starts etcd and the agent, starts them again when they end
# (as systemd would with Restart=always), reaps whatever is orphaned, and shuts down in order on SIGTERM.
# Given by the lab in the environment: LAB_HOST, LAB_HOME (hosts/<name>), LAB_ADDRESS (a.b.c.d/len), LAB_BOOT_ID.
set -u
export LC_ALL=C TZ=UTC

restart_after=0.2   # seconds, as in the systemd units
agent_patience=100   # seconds that an orderly shutdown waits for the agent
etcd_patience=10
libvirtd_patience=5

stamp() {
  local line now
  while IFS= read -r line; do
    now=$EPOCHREALTIME
    printf '%(%Y-%m-%dT%H:%M:%S)T.%sZ %s\n' "${now%.*}" "${now#*.}" "$line"
  done
}

say() { printf '%s\n' "init: $*" | stamp; }

die() { say "$*"; exit 1; }

# In this host alone; see etcdctl.sh.
cover_etcdctl() {
  local real
  [ -e "$LAB_HOME/etc/etcdctl" ] || return 0
  real=$(command -v etcdctl) || return 0
  : >/run/lab/etcdctl
  install "$LAB_HOME/etc/etcdctl" /run/lab/etcdctl.sh && mount --bind "$real" /run/lab/etcdctl && mount --bind /run/lab/etcdctl.sh "$real"
}

# The machine's /sys lists the interfaces of the machine's namespace, which would give all hosts the same network cards.
cover_interfaces() {
  local folder
  mount --mkdir -t sysfs sysfs /run/lab/sys || return
  for folder in class/net devices/virtual/net; do mount --bind "/run/lab/sys/$folder" "/sys/$folder" || return; done
}

boot() {
  mount -t tmpfs -o mode=755 run /run || die "cannot mount /run"
  mount -t tmpfs -o mode=1777 shm /dev/shm || die "cannot mount /dev/shm"
  mkdir -p /run/lab /run/lock /run/actorha
  mkdir -m 1777 /run/tmp
  export TMPDIR=/run/tmp
  echo "$LAB_BOOT_ID" >/run/boot_id
  # Whoever asks the kernel for its boot id gets this host's, too.
  mount --bind /run/boot_id /proc/sys/kernel/random/boot_id || die "cannot cover the kernel's boot id"
  if [ -d "$LAB_HOME/etc/signing" ]; then
    cp -a /etc /run/lab/etc && cp -a "$LAB_HOME/etc/signing/." /run/lab/etc && mount --bind /run/lab/etc /etc || die "cannot cover /etc"
  fi
  mount --bind "$LAB_HOME/etc/hosts" /etc/hosts || die "cannot cover /etc/hosts"
  # What the kernel offers for sleeping, where the lab says so (a host that can hibernate, on a machine that cannot).
  [ ! -e "$LAB_HOME/etc/power-state" ] || mount --bind "$LAB_HOME/etc/power-state" /sys/power/state || die "cannot cover /sys/power/state"
  # The machine's own domains are no guests of this host. A host with libvirt mounts its own folder over this.
  [ ! -d /etc/libvirt/qemu ] || mount -t tmpfs -o mode=755 domains /etc/libvirt/qemu || die "cannot cover /etc/libvirt/qemu"
  cover_interfaces || die "cannot cover /sys/class/net"
  cover_etcdctl || die "cannot cover etcdctl"
  hostname "$LAB_HOST" || die "cannot set the host name"
  echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6 2>/dev/null
  # What a test wants done before the network is up.
  [ ! -e "$LAB_HOME/etc/at-boot" ] || bash -e "$LAB_HOME/etc/at-boot" || die "at-boot has failed"
  local device=eth0
  if [ -e "$LAB_HOME/etc/bridge" ]; then
    device=vmbr0
    ip link add vmbr0 address "$(ip -brief link show eth0 | awk '{ print $3 }')" up type bridge || die "no bridge"
    ip link set eth0 master vmbr0
    printf '#!/bin/sh\nexec ip link set "$1" master vmbr0 up\n' | install /dev/stdin /run/lab/ifup
  fi
  ip link set lo up && ip addr add "$LAB_ADDRESS" dev $device && ip link set eth0 up || die "no network"
  # One pipe with one reader for all that the agent (and what it starts) says; 8 keeps it open between two agents.
  mkfifo /run/lab/agent.fifo
  exec 8<>/run/lab/agent.fifo
  stamp </run/lab/agent.fifo >>"$LAB_HOME/log/agent.log" 8>&- &
  stamper=$!
  exec 9>>"$LAB_HOME/log/etcd.log"
}

# start NAME DELAY OUTPUT: the process id written is that of the program itself, which replaces this subshell.
# A hold (actorha-lab stop) delays the start until it is lifted.
# In a session of its own, as under systemd. A kernel with autogroups shares the processors among sessions, and each VM has one: else
# the agents and etcds of all hosts together get as much as one guest that boots.
start() {
  (
    trap - TERM
    while [ -e "/run/lab/hold.$1" ]; do sleep 0.1; done
    sleep "$2"
    echo "$BASHPID" >"/run/lab/$1.pid"
    exec setsid bash "$LAB_HOME/etc/start-$1" >&"$3" 2>&1 8>&- 9>&-
  ) &
}

# wait_at_most SECONDS PID NAME: kills what does not end in time.
wait_at_most() {
  sleep "$1" &
  local timer=$!
  wait -n "$2" "$timer"
  if kill -0 "$2" 2>/dev/null; then
    say "$3 did not end within $1 s: killed"
    kill -KILL "$2"
  fi
  kill -KILL "$timer" 2>/dev/null
}

shut_down() {
  trap '' TERM
  say "shutting down"
  : >/run/actorha/shutdown   # tells the agent that its host goes down, not only itself
  kill -TERM "$agent"
  wait_at_most "$agent_patience" "$agent" agent
  say "the agent has ended"
  if [ -n "$libvirtd" ]; then
    kill -TERM "$libvirtd"
    wait_at_most "$libvirtd_patience" "$libvirtd" libvirtd
  fi
  kill -TERM "$etcd"
  wait_at_most "$etcd_patience" "$etcd" etcd
  exec 8>&-
  wait_at_most 1 "$stamper" "the log"
  say "power off"
  exit 0
}

boot
start etcd 0 9
etcd=$!
start agent 0 8
agent=$!
# A host whose VMs run with libvirt.
libvirtd=
if [ -e "$LAB_HOME/etc/start-libvirtd" ]; then
  start libvirtd 0 9
  libvirtd=$!
fi
# The whole shutdown runs in the trap: a flag could be set just before the wait below and be slept through.
trap shut_down TERM
say "$LAB_HOST booted, boot id $LAB_BOOT_ID"

while :; do
  wait -n -p ended "$agent" "$etcd" ${libvirtd:+"$libvirtd"}
  status=$?
  case ${ended-} in
    "$agent")
      rm -f /run/lab/agent.pid
      say "the agent ended ($status), starts again"
      start agent "$restart_after" 8
      agent=$! ;;
    "$etcd")
      rm -f /run/lab/etcd.pid
      say "etcd ended ($status), starts again"
      start etcd "$restart_after" 9
      etcd=$! ;;
    "$libvirtd")
      rm -f /run/lab/libvirtd.pid
      say "libvirtd ended ($status), starts again"
      start libvirtd "$restart_after" 9
      libvirtd=$! ;;
  esac
done
