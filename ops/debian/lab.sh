# shellcheck shell=bash
# What ops/storage-lab and ops/stock-lab share: the network, SSH, the BMCs and the witness. Source it after debian/machine.sh.
# A lab defines power_on, and sets: lab, its folder; namespace, its network; number, the last byte of each machine's address; and image,
# a folder with the SSH key and the witness's root.
# shellcheck disable=SC2154

step() { printf '%4d s  %s\n' $SECONDS "$*" >&2; }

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

# make_bridge MACHINE…: with a tap device for each of them.
make_bridge() {
  local machine
  ip netns add $namespace
  in_lab sh -ec 'ip link set lo up; ip link add br0 address 02:00:00:00:00:01 up type bridge; ip addr add 192.0.2.1/24 dev br0'
  for machine in "$@"; do in_lab sh -ec "ip tuntap add $machine mode tap; ip link set $machine master br0 up"; done
}

hosts_file() {
  local name
  echo 127.0.0.1 localhost
  for name in "${!number[@]}"; do echo "192.0.2.${number[$name]} $name"; done
}

uuid_of() { echo "a1234567-89ab-cdef-a123-456789abcd${number[$1]}"; }

# start_bmc HOST ADDRESS PORT
start_bmc() {
  cat >"$lab/$1/bmc.conf" <<END
name "$1"
set_working_mc 0x20
  startlan 1
    addr $2 $3
    priv_limit admin
    allowed_auths_admin md5
    guid $(uuid_of "$1" | tr -d -)
  endlan
  chassis_control "$(realpath "$0") chassis $1"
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

witness_group() { echo "$(findmnt -n -t cgroup2 -o TARGET | head -n 1)/$namespace"; }

# The witness needs no storage, so it runs in namespaces on this kernel, at full speed.
boot_witness() {
  local dir=$lab/witness
  mkdir -p "$dir"/{upper,work,root} "$(witness_group)"
  if [ ! -e /run/netns/$namespace-witness ]; then
    ip netns add $namespace-witness
    ip -n $namespace link add witness master br0 up type veth peer name eth0 netns $namespace-witness
    ip -n $namespace-witness addr add 192.0.2.13/24 dev eth0
    ip -n $namespace-witness link set eth0 up
  fi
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
