# The machines of ops/storage-lab: their image, network, power and BMCs. Source it after debian/lab.sh.

lab=/var/tmp/actorha-storage-lab
namespace=actorha-storage
image=$roots/storage-lab
hosts=(applejack rainbowdash)
declare -A number=([applejack]=11 [rainbowdash]=12 [witness]=13 [storage]=14)

# make_image: one root for all machines, as a folder for the witness and as a disk for the others. It is made again when this file changes.
make_image() {
  local root=$image/root stamp
  stamp=$(cat "${BASH_SOURCE[0]}" "$repository/ops/guest/small.s" | sha256sum)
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
  hosts_file >"$root/etc/hosts"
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
  make_bridge storage "${hosts[@]}"
  for machine in storage "${hosts[@]}"; do cp --sparse=always "$image/disk" "$lab/$machine/disk"; done
  for machine in "${hosts[@]}"; do start_bmc "$machine" 192.0.2.1 "62${number[$machine]}"; done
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
    root=/dev/ubda rw "systemd.hostname=$1" net.ifnames=0 systemd.show_status=0
}

cut_off() {
  [ "$1" = drbd ] || { in_lab ip link set "$1" nomaster; return; }
  in_lab nft 'table bridge drbd { chain forward { type filter hook forward priority 0; tcp dport 7788 drop; tcp sport 7788 drop; }; }'
}
mend() { if [ "$1" = drbd ]; then in_lab nft delete table bridge drbd; else in_lab ip link set "$1" master br0; fi; }

# signal NAME MACHINE: to its kernel, if it has power.
signal() { ! is_running "$lab/$2/power.pid" || kill "-$1" "$(first_child "$(first_child "$(cat "$lab/$2/power.pid")")")"; }
