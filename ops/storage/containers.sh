# Containers in ops/storage-lab: real LXC under systemd, with ext4 and multi-mount protection on NFS and on LVM. pct is the stand-in's.
# A UEFI VM on NFS runs beside them.
# Each host's /etc/pve is served by a stand-in node outside, which ends with the host's power.
# shellcheck disable=SC2154 # lab and hosts are set in machines.sh, dotnet and artifacts in lib.sh

declare -A container=([nfs]=301 [lvm]=302)
outside=$lab/outside

start_node() {
  mkdir -p "$outside/$1"
  cat >"$lab/$1/node.json" <<END
{ "Name": "$1", "Nodes": ["applejack", "rainbowdash"], "Store": "$lab/proxmox", "Mount": "$outside/$1", "Run": "$lab/$1/run" }
END
  setsid "$dotnet" "$artifacts/proxmox-stand-in.dll" "$lab/$1/node.json" node </dev/null >>"$lab/$1/node.log" 2>&1 &
  echo $! >"$lab/$1/node.pid"
  await "the node $1" test -e "$outside/$1/.vmlist"
}

# await WHAT COMMAND…
await() {
  local began=$SECONDS
  until "${@:2}" &>/dev/null; do
    [ $((SECONDS - began)) -lt 300 ] || fail "waited in vain for $1"
    sleep 0.1
  done
}

# The nodes come first, because a machine sees only what was mounted before its boot.
start_proxmox() {
  local kind tree=$lab/proxmox/tree
  mkdir -p "$tree"/nodes/{applejack,rainbowdash}/{lxc,qemu-server} "$lab/proxmox/ring" "$outside/out"
  printf 'dir: local\n\tpath /var/lib/vz\n\tcontent snippets\n\nnfs: nfs\n\tpath /srv/vms\n\nlvm: lvm\n\tvgname vms\n\tshared 1\n' \
    >"$tree/storage.cfg"
  local -A volumes=([nfs]=301/vm-301-disk-0.raw [lvm]=vm-302-disk-0)
  for kind in nfs lvm; do
    printf '%s\n' "hostname: $kind" 'memory: 32' "rootfs: $kind:${volumes[$kind]}" 'mp0: /outside/out,mp=/out,shared=1' \
      >"$tree/nodes/applejack/lxc/${container[$kind]}.conf"
  done
  printf '%s\n' 'name: uefi' 'memory: 32' 'kvm: 0' 'bios: ovmf' 'efidisk0: nfs:303/vm-303-disk-0.raw' 'virtio0: nfs:303/vm-303-disk-1.raw' \
    >"$tree/nodes/applejack/qemu-server/303.conf"
  start_node applejack
  start_node rainbowdash
}

install_pct() {
  tar -c -C "$repository/tests/ActorHa.ProxmoxStandIn/Containers" --exclude=systemctl . -C "$repository/ops/storage" qm |
    run_on "$1" tar -x -C /usr/local/sbin
  on "$1" "cat >/usr/local/sbin/node.env <<END
node=$1 pve=/etc/pve run=/run/pve task_logs=/var/log/pve/tasks snippets=/var/lib/vz/snippets refused=/outside/refused backups_last=/none
lxc_path=/var/lib/lxc groups=/sys/fs/cgroup load=0 systemctl=systemctl store=/outside
END
    printf '%s\n' [Unit] DefaultDependencies=no [Service] Delegate=yes KillMode=mixed \
      'ExecStart=/usr/local/sbin/ct-unit start %i' 'ExecStop=/usr/local/sbin/ct-unit stop %i' >/etc/systemd/system/pve-container@.service
    printf '%s\n' 'none /outside hostfs /' 'none /etc/pve hostfs /$1' >>/etc/fstab
    printf '%s\n' loop >/etc/modules-load.d/lab.conf
    mkdir -p /outside /etc/pve; modprobe loop; systemctl daemon-reload; mount -a; systemctl enable -q --now lxc-monitord"
}

# Formatted as pve-container does it.
make_containers() {
  each "${hosts[*]}" install_pct
  on applejack 'make-root /tmp/root; mkdir -p /srv/vms/images/301; lvcreate -qq -y -L 32M -n vm-302-disk-0 vms
    mkfs.ext4 -q -O mmp -d /tmp/root /srv/vms/images/301/vm-301-disk-0.raw 32M >/dev/null &
    mkfs.ext4 -q -O mmp -d /tmp/root /dev/vms/vm-302-disk-0
    wait; pct start 301; pct start 302
    mkdir /srv/vms/images/303; cd /srv/vms/images/303; truncate -s 128K vm-303-disk-0.raw; truncate -s 1M vm-303-disk-1.raw; qm start 303'
  ACTORHA_SITE_KEYS+=$'\nvms.uefi { driver = proxmox, definition = 303, hosts = [ applejack, rainbowdash ] }'
  allow_slow_hosts
}

lxc_vm() { printf 'driver = proxmox-lxc, definition = %s' "${container[$1]}"; }

writes_on() { [ "$(tail -n 1 "$outside/out/$1" | cut -d ' ' -f 1)" = "$2" ]; }
says() { sleep 1; run_on witness "actorha $1" </dev/null | grep -E "$2"; }
history_has() { says 'history --limit all' "$1"; }

# first_write KIND HOST SINCE
first_write() {
  await "$1 to write on $2" writes_on "$1" "$2"
  printf '  %s: first write %.1f s after the pull\n' "$1" "$((${EPOCHREALTIME/./} - ${3/./}))e-6"
}

# A move is ordered again, because it is dropped if its target is silent for a moment.
is_moved_back() {
  on witness "sleep 3; actorha vm move --offline $1 applejack" || true
  writes_on "$1" applejack
}

# Pulls the power of applejack, and moves the containers back when it has booted.
pull_under_containers() {
  local kind pulled
  await "a forecast that all would be back" on witness 'sleep 1; actorha forecast'
  on witness 'actorha forecast'
  run_on storage 'grep -h "type: deleg" /proc/fs/nfsd/clients/*/states' </dev/null | grep -q vm-303-disk-0 ||
    echo "  the server has not delegated the EFI disk, so uefi would not have waited for the lease"
  pulled=$EPOCHREALTIME
  power_off applejack
  printf 'applejack unmounted %s\n' "${container[@]}" >>"$outside/mounts"
  each 'nfs lvm uefi' first_write rainbowdash "$pulled"
  start_node applejack
  # Not through its BMC, which does not see the node's new mount.
  power_on applejack
  for kind in nfs lvm uefi; do await "$kind to be back" is_moved_back $kind; done
  # The kernel has such a thread for each mounted volume.
  on rainbowdash '! pgrep -l kmmpd'
}

# The same guests without a fault, from the command to their first write.
start_plainly() {
  local ordered orders
  stop_guests
  ordered=$EPOCHREALTIME
  on witness 'for guest in nfs lvm uefi; do actorha vm start $guest >/dev/null & done; wait' &
  orders=$!
  each 'nfs lvm uefi' next_write "$ordered"
  wait "$orders"
}

# next_write KIND SINCE
next_write() {
  await "$1 to write" has_grown "$1" "$(wc -l <"$outside/out/$1")"
  printf '  %s: first write %.1f s after a plain start\n' "$1" "$((${EPOCHREALTIME/./} - ${2/./}))e-6"
}

has_grown() { [ "$(wc -l <"$outside/out/$1")" -gt "$2" ]; }
are_stopped() { [ "$(says status '^(nfs|lvm|uefi) +stopped' | wc -l)" = 3 ]; }

stop_guests() {
  on witness 'actorha vm stop nfs; actorha vm stop lvm; actorha vm stop uefi'
  await "the guests to end" on applejack 'sleep 1; ! pgrep "kmmpd|lxc-start|qemu"'
  await "their release" are_stopped
}

# judge_volume KIND DEVICE
judge_volume() {
  on applejack "e2fsck -fn $2"
  run_on applejack "debugfs -R 'cat /log' $2" </dev/null 2>/dev/null >"$lab/$1.log"
  ! grep -vxFf "$lab/$1.log" "$outside/out/$1" || fail "$1 has lost these completed writes"
  awk '$3 != NR { exit 1 }' "$lab/$1.log" || fail "$1 had two writers"
  awk -v id="${container[$1]}" '$3 == id && (open += $2 == "mounted" ? 1 : -1) > 1 { exit 1 }' "$outside/mounts" ||
    fail "$1 was mounted twice"
  printf '%s: never mounted twice, clean, and has all %s completed writes\n' "$1" "$(wc -l <"$outside/out/$1")"
}

container_trials() {
  local kind clients
  step "without clear-mmp"
  for kind in nfs lvm; do await "the delay of $kind" history_has "failover of $kind .*multi-mount"; done
  await "the NFS client of uefi" history_has 'uefi has 1 storage client'
  pull_under_containers
  step "with clear-mmp"
  on applejack '{ actorha config show; echo cluster.policies.clear-mmp = yes; } >new.conf; actorha config apply new.conf --yes'
  for clients in 'nfs has 2' 'lvm has 1'; do await "the clients" history_has "$clients storage client"; done
  pull_under_containers
  on rainbowdash 'test "$(journalctl -u actorha-agent | grep -c "was evicted from [a-z]*:")" = 2'
  start_plainly
  stop_guests
  on applejack 'lvchange -qq -ay vms/vm-302-disk-0'
  judge_volume nfs /srv/vms/images/301/vm-301-disk-0.raw
  judge_volume lvm /dev/vms/vm-302-disk-0
}
