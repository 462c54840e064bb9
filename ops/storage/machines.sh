# The machines of ops/storage-lab: their image, network, power and BMCs. Source it after debian/machine.sh.

lab=/var/tmp/actorha-storage-lab
namespace=actorha-storage
image=$roots/storage-lab
hosts=(applejack rainbowdash)
declare -A number=([applejack]=11 [rainbowdash]=12 [witness]=13 [storage]=14)

in_lab() { ip netns exec $namespace "$@"; }
is_running() { [ -s "$1" ] && grep -qs . "/proc/$(cat "$1")/cmdline"; }

# daemon FILE COMMAND…: runs it in the lab's network, with FILE.pid and FILE.log.
daemon() {
  setsid ip netns exec $namespace "${@:2}" </dev/null >>"$1.log" 2>&1 &
  echo $! >"$1.pid"
}

# each "MACHINE…" FUNCTION ARGUMENT…: for all of them at the same time.
each() {
  local machine job jobs=()
  for machine in $1; do "$2" "$machine" "${@:3}" & jobs+=($!); done
  for job in "${jobs[@]}"; do wait "$job"; done
}

# make_image: one root for all machines, as a folder for the witness and as a disk for the others. It is made again when this file changes.
make_image() {
  local root=$image/root stamp name
  stamp=$(cat "${BASH_SOURCE[0]}" "$repository/ops/guest-small.s" | sha256sum)
  [ "$(cat "$image/stamp" 2>/dev/null)" != "$stamp" ] || return 0
  rm -rf --one-file-system "$image"
  mkdir -p "$image"
  cp -a "$(debian_root_with_storage)" "$root"
  ssh-keygen -q -t ed25519 -N '' -f "$image/key"
  install -D -m 600 "$image/key.pub" "$root/root/.ssh/authorized_keys"
  "$repository/ops/build-guest" --small "$root/opt/guest" >&2
  mkdir -p "$root/lib/modules"
  cp -a "$root"/usr/lib/uml/modules/* "$root/lib/modules"
  : >"$root/etc/machine-id"
  : >"$root/etc/resolv.conf"
  rm -f "$root/etc/hostname"
  { echo 127.0.0.1 localhost; for name in "${!number[@]}"; do echo "192.0.2.${number[$name]} $name"; done; } >"$root/etc/hosts"
  cat >"$root/etc/systemd/system/lab-network.service" <<'END'
[Unit]
DefaultDependencies=no
ConditionVirtualization=!container
After=systemd-remount-fs.service systemd-udev-trigger.service
Before=network.target network-online.target sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec 'modprobe ipv6; ip link set eth0 up; ip addr add $$(getent hosts %H | cut -d" " -f1)/24 dev eth0; \
  echo InitiatorName=iqn.2026-01.test.lab:%H >/etc/iscsi/initiatorname.iscsi'
[Install]
WantedBy=sysinit.target
END
  # Each kind of storage starts what it needs.
  rm -rf "$root"/etc/systemd/system/{ceph,default,getty,timers}.target.wants
  rm -f "$root"/etc/systemd/system/multi-user.target.wants/{ceph*,e2scrub*,etcd*,libvirt*,lxc*,nfs-server*,rbdmap*,smart*,tgt*}
  systemctl -q --root "$root" enable lab-network
  systemctl -q --root "$root" mask getty.target nfs-blkmap {sleep,suspend,hibernate,hybrid-sleep,suspend-then-hibernate}.target
  sed -i '/^UsePAM/s/yes/no/' "$root/etc/ssh/sshd_config"
  sed -i 's/^root:[^:]*/root:*/' "$root/etc/shadow"
  mke2fs -q -t ext4 -d "$root" "$image/disk" 4G >&2
  echo "$stamp" >"$image/stamp"
}

make_network() {
  local machine
  mkdir -p $lab/{applejack,rainbowdash,witness,storage}
  ip netns add $namespace
  in_lab sh -ec 'ip link set lo up; ip link add br0 address 02:00:00:00:00:01 up type bridge; ip addr add 192.0.2.1/24 dev br0'
  for machine in storage "${hosts[@]}"; do
    in_lab sh -ec "ip tuntap add $machine mode tap; ip link set $machine master br0 up"
    cp --sparse=always "$image/disk" "$lab/$machine/disk"
  done
  for machine in "${hosts[@]}"; do start_bmc "$machine"; done
}

start_bmc() {
  cat >"$lab/$1/bmc.conf" <<END
name "$1"
set_working_mc 0x20
  startlan 1
    addr 192.0.2.1 62${number[$1]}
    priv_limit admin
    allowed_auths_admin md5
    guid a123456789abcdefa123456789abcdef
  endlan
  chassis_control "$repository/ops/storage-lab chassis $1"
  user 2 true "fencer" "lab-password" admin 10 md5
END
  printf 'mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n' >"$lab/$1/bmc.commands"
  daemon "$lab/$1/bmc" ipmi_sim -c "$lab/$1/bmc.conf" -f "$lab/$1/bmc.commands" -s "$lab/$1" -n
}

# chassis HOST WORD…: what ipmi_sim calls.
chassis() {
  case "${*:2}" in
    'get power'*) if is_running "$lab/$1/power.pid"; then echo power:1; else echo power:0; fi ;;
    'set power 0') power_off "$1" ;;
    'set power 1') power_on "$1" ;;
  esac
}

power_on() {
  local dir=$lab/$1
  ! is_running "$dir/power.pid" || return 0
  [ "$1" != witness ] || { boot_witness; return; }
  rm -rf "${dir:?}/$1"
  # UML is many processes that wake each other, which is much quicker on one processor. In a PID namespace they all end at once.
  daemon "$dir/power" taskset -c $((number[$1] % $(nproc))) unshare --pid --fork --kill-child sh -c '"$@"; exit' sh \
    env TMPDIR=/dev/shm "$image/root/usr/bin/linux.uml" mem=1536M "uml_dir=$dir" "umid=$1" "ubd0=$dir/disk" \
    "eth0=tuntap,$1,02:00:00:00:00:${number[$1]}" "hostfs=$lab/outside" con=null con0=null,fd:1 \
    root=/dev/ubda rw "systemd.hostname=$1" net.ifnames=0 nohibernate systemd.show_status=0
}

witness_group() { echo "$(findmnt -n -t cgroup2 -o TARGET | head -n 1)/$namespace"; }

# The witness needs no storage, so it runs in namespaces on this kernel, at full speed.
boot_witness() {
  local dir=$lab/witness
  mkdir -p "$dir"/{upper,work,root} "$(witness_group)"
  ip netns add $namespace-witness
  ip -n $namespace link add witness master br0 up type veth peer name eth0 netns $namespace-witness
  ip -n $namespace-witness addr add 192.0.2.13/24 dev eth0
  ip -n $namespace-witness link set eth0 up
  (
    echo $BASHPID >"$(witness_group)/cgroup.procs"
    exec setsid nsenter --net=/run/netns/$namespace-witness unshare --mount --pid --uts --ipc --cgroup --fork --kill-child bash -ec "
      $(declare -f machine_init)
      mount -t overlay -o lowerdir=$image/root,upperdir=$dir/upper,workdir=$dir/work overlay $dir/root
      for unit in run-rpc_pipefs.mount nfs-client.target open-iscsi.service lvm2-monitor.service; do
        ln -sf /dev/null $dir/root/etc/systemd/system/\$unit
      done
      hostname witness
      machine_init $dir/root"
  ) >"$dir/power.log" 2>&1 </dev/null &
  echo $! >"$dir/power.pid"
}

first_child() { tr -d ' ' <"/proc/$1/task/$1/children"; }

power_off() {
  local file=$lab/$1/power.pid
  ! is_running "$lab/$1/node.pid" || kill "$(cat "$lab/$1/node.pid")"
  is_running "$file" || return 0
  kill -KILL "$(first_child "$(cat "$file")")"
  while is_running "$file"; do sleep 0.01; done
  rm -f "$file" "$lab/$1/ssh"
}

cut_off() {
  [ "$1" = drbd ] || { in_lab ip link set "$1" nomaster; return; }
  in_lab nft 'table bridge drbd { chain forward { type filter hook forward priority 0; tcp dport 7788 drop; tcp sport 7788 drop; }; }'
}
mend() { if [ "$1" = drbd ]; then in_lab nft delete table bridge drbd; else in_lab ip link set "$1" master br0; fi; }

# signal NAME MACHINE: to its kernel, if it has power.
signal() { ! is_running "$lab/$2/power.pid" || kill "-$1" "$(first_child "$(first_child "$(cat "$lab/$2/power.pid")")")"; }

run_on() {
  in_lab ssh -F none -i "$image/key" -o LogLevel=error -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o BatchMode=yes \
    -o ConnectTimeout=20 -o ControlMaster=auto -o "ControlPath=$lab/$1/ssh" -o ControlPersist=600 -o ServerAliveInterval=10 \
    "root@192.0.2.${number[$1]}" "${@:2}"
}

# on "MACHINE…" SCRIPT
on() { each "$1" run_on "set -e; $2" >&2 </dev/null; }

await_boot() {
  local began=$SECONDS
  until run_on "$1" true 2>/dev/null </dev/null; do
    [ $((SECONDS - began)) -lt 600 ] || fail "$1 has not booted: see $lab/$1/power.log"
    sleep 0.5
  done
}

take_down() {
  local machine file
  [ -e $lab ] || return 0
  for file in "$lab"/*/bmc.pid; do ! is_running "$file" || kill "$(cat "$file")"; done
  for machine in "${!number[@]}"; do
    [ ! -S "$lab/$machine/ssh" ] || ssh -F none -o "ControlPath=$lab/$machine/ssh" -O exit lab 2>/dev/null || true
    power_off "$machine"
  done
  ip netns del $namespace 2>/dev/null || true
  ip netns del $namespace-witness 2>/dev/null || true
  find "$(witness_group)" -depth -type d -delete 2>/dev/null || true
  umount -lq $lab/outside/*/ 2>/dev/null || true
  rm -rf --one-file-system $lab
}
