# shellcheck shell=bash
# The machines of ops/stock-lab: Debian 13 that boots through GRUB, its initramfs and systemd in QEMU. Source it after debian/lab.sh.
# They need neither KVM nor a loop device.
# shellcheck disable=SC2034,SC2154 # machine.sh sets roots, and lab.sh reads namespace.

lab=/var/tmp/actorha-stock-lab
namespace=actorha-stock
image=$lab/image
hosts=(pve1 pve2)
declare -A number=([pve1]=11 [pve2]=12 [witness]=13 [storage]=14)
declare -A chip=([pve1]=iTCO_wdt [pve2]=i6300esb)

# All clocks of the lab run this many times slower than the real one. Otherwise an emulated agent cannot keep up with its periodic work.
slowdown=4
slow_clock=usr/local/lib/slow-clock.so

# The last four only save time. With random addresses, QEMU would translate the code of every new process again.
kernel_parameters='console=ttyS0 norandmaps init_on_alloc=0 mitigations=off cryptomgr.notests'

member_packages=(systemd-sysv procps openssh-server etcd-server etcd-client ipmitool)
# Not grub-pc, whose installation would look for this machine's disks.
host_packages=(linux-image-amd64 initramfs-tools zstd grub-pc-bin grub2-common udev kmod apparmor ifupdown nfs-common nfs-kernel-server
  libvirt-daemon-system qemu-system-x86 qemu-utils virtinst ovmf swtpm swtpm-tools)

# make_root FOLDER NAME PACKAGE…: Debian 13 with these packages, to which the lab can log in. The download is kept under that name.
make_root() {
  local kept=$roots/debian-trixie-$2 base
  if [ ! -e "$kept/.complete" ]; then
    base=$(debian_root trixie)
    copy_root "$base" "$kept"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$kept/usr/sbin/policy-rc.d"
    unshare --mount --pid --fork --mount-proc="$kept/proc" chroot "$kept" env DEBIAN_FRONTEND=noninteractive \
      apt-get install --update -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "${@:3}" >"$kept.log" 2>&1 ||
      fail "the packages could not be installed: see $kept.log"
    rm -f "$kept"/usr/sbin/policy-rc.d "$kept"/var/cache/apt/archives/*.deb
    touch "$kept/.complete"
  fi
  copy_root "$kept" "$1"
  install -D -m 600 "$image/key.pub" "$1/root/.ssh/authorized_keys"
  cp "$package" "$1/root/actorha.deb"
  chroot "$1" dpkg --force-unsafe-io -i /root/actorha.deb >"$1.log" 2>&1 || fail "the package could not be installed: $(cat "$1.log")"
  hosts_file >"$1/etc/hosts"
  # The lab has no Internet.
  : >"$1/etc/resolv.conf"
  : >"$1/etc/apt/sources.list"
  rm -rf "$1"/var/lib/apt/lists/* "$1/etc/hostname"
  rm -f "$1"/etc/systemd/system/multi-user.target.wants/{etcd,nfs-server}.service
  systemctl -q --root "$1" mask user@.service getty.target timers.target
}

# shorten_initramfs ROOT: with all of Debian's modules, each rebuild takes minutes of emulation. As in Debian's, udev still loads the
# watchdog's driver from the initramfs.
shorten_initramfs() {
  printf 'MODULES=list\nCOMPRESSLEVEL=1\n' >"$1/etc/initramfs-tools/conf.d/short"
  install /dev/stdin "$1/etc/initramfs-tools/hooks/short" <<'END'
#!/bin/sh
[ "$1" != prereqs ] || exit 0
. /usr/share/initramfs-tools/hook-functions
manual_add_modules virtio_pci virtio_blk virtio_net ext4 crc32c_generic lpc_ich iTCO_wdt i6300esb
END
  chroot "$1" update-initramfs -u >"$1.log" 2>&1 || fail "the initramfs could not be built: $(cat "$1.log")"
}

# allow_for_emulation ROOT
allow_for_emulation() {
  # With these, .NET maps no page of code twice, compiles no method twice, and collects garbage less often.
  local runtime=(DOTNET_{EnableWriteXorExecute=0,TC_CallCounting=0,GCConserveMemory=0,GCgen0size=2000000,GCgen0MaxBudget=2000000})
  printf '%s\n' "${runtime[@]}" >>"$1/etc/environment"
  printf '[Manager]\nDefaultEnvironment=%s\nDefaultTimeoutStartSec=10min\nDefaultDeviceTimeoutSec=10min\n' "${runtime[*]}" |
    install -D -m 644 /dev/stdin "$1/etc/systemd/system.conf.d/emulation.conf"
  # The code of the history database is not precompiled, and would add minutes to each start. The witness keeps the history.
  install -D -m 644 /dev/stdin "$1/etc/systemd/system/actorha-agent.service.d/emulation.conf" <<'END'
[Service]
ExecStartPre=sh -c 'cd /etc/actorha; grep -q copy.enabled actorha.conf || echo member.copy.enabled = no >>actorha.conf'
END
  # A guest is emulated twice, and its firmware alone would use up the host's processor.
  printf '[Slice]\nCPUWeight=20\n' | install -D -m 644 /dev/stdin "$1/etc/systemd/system/machine.slice.d/emulation.conf"
  [ -n "${ACTORHA_FULL_INITRAMFS-}" ] || shorten_initramfs "$1"
}

# slow_down_witness ROOT: it runs on this kernel. etcd reads the clock without the C library, so its intervals are lengthened instead.
slow_down_witness() {
  cc -O2 -shared -fPIC -DSLOWDOWN=$slowdown "-DORIGIN=$EPOCHSECONDS" -o "$1/$slow_clock" "$repository/ops/stock/slow-clock.c"
  echo "LD_PRELOAD=/$slow_clock" >>"$1/etc/environment"
  printf '[Service]\nEnvironmentFile=/etc/environment\nWatchdogSec=%s\n' $((20 * slowdown)) |
    install -D -m 644 /dev/stdin "$1/etc/systemd/system/actorha-agent.service.d/emulation.conf"
  sed -i -E "s/(--heartbeat-interval|--election-timeout)=1/\1=$slowdown/" "$1/lib/systemd/system/actorha-etcd.service"
}

# install_grub ROOT: update-grub in the machine replaces the menu that is written here.
install_grub() {
  sed "s/^GRUB_TIMEOUT=.*/GRUB_TIMEOUT=0/; s/^GRUB_CMDLINE_LINUX=.*/GRUB_CMDLINE_LINUX='$kernel_parameters'/" \
    "$1/usr/share/grub/default/grub" >"$1/etc/default/grub"
  mkdir -p "$1/boot/grub"
  cp -R "$1/usr/lib/grub/i386-pc" "$1/boot/grub"
  printf 'linux /vmlinuz root=/dev/vda1 ro %s quiet\ninitrd /initrd.img\nboot\n' "$kernel_parameters" >"$1/boot/grub/grub.cfg"
  chroot "$1" grub-mkimage -O i386-pc -o /boot/grub/i386-pc/core.img -p '(hd0,msdos1)/boot/grub' biosdisk part_msdos ext2
}

# make_disk ROOT MACHINE
make_disk() {
  local disk=$lab/$2/disk grub=$1/boot/grub/i386-pc
  echo "$2" >"$1/etc/hostname"
  tr -d - </proc/sys/kernel/random/uuid >"$1/etc/machine-id"
  echo '/dev/vda1 / ext4 defaults 0 0' >"$1/etc/fstab"
  printf 'auto /en*=lan\niface lan inet static\n  address 192.0.2.%s/24\n' "${number[$2]}" >"$1/etc/network/interfaces"
  truncate -s 8193M "$disk"
  echo 'start=2048, bootable' | sfdisk --quiet --no-reread --no-tell-kernel "$disk"
  mke2fs -q -F -t ext4 -E offset=1048576 -d "$1" "$disk" 8192M
  dd if="$grub/boot.img" of="$disk" bs=440 count=1 conv=notrunc status=none
  dd if="$grub/core.img" of="$disk" bs=512 seek=1 conv=notrunc status=none
}

make_machines() {
  local root=$image/host host
  mkdir -p $lab/{pve1,pve2,witness,storage} $image
  ssh-keygen -q -t ed25519 -N '' -f $image/key
  make_root $image/root witness "${member_packages[@]}"
  slow_down_witness $image/root
  make_root $root libvirt "${member_packages[@]}" "${host_packages[@]}"
  allow_for_emulation $root
  install_grub $root
  for host in "${hosts[@]}"; do make_disk $root "$host"; done
  # The storage server only serves NFS.
  rm -f $root/etc/systemd/system/*.wants/{apparmor,libvirt,virt}*
  make_disk $root storage
  rm -rf --one-file-system $root
  make_bridge storage "${hosts[@]}"
  for host in "${hosts[@]}"; do
    in_lab ip addr add "$(bmc_of "$host")/24" dev br0
    start_bmc "$host" "$(bmc_of "$host")" 623
  done
}

bmc_of() { echo "192.0.2.$((number[$1] + 10))"; }

# power_on MACHINE: QEMU writes its events, with their times, to qmp.out.
power_on() {
  local dir=$lab/$1 board
  ! is_running "$dir/power.pid" || return 0
  [ "$1" != witness ] || { boot_witness; return; }
  case ${chip[$1]-} in
    iTCO_wdt) board=(-m 3072 -machine q35 -global ICH9-LPC.noreboot=false) ;;
    i6300esb) board=(-m 3072 -machine pc -device i6300esb) ;;
    *) board=(-m 768 -machine pc) ;;
  esac
  [ -p "$dir/qmp.in" ] || mkfifo "$dir/qmp.in"
  : >"$dir/qmp.out"
  {
    echo '{"execute": "qmp_capabilities"}' >&3
    # .NET's precompiled code needs SSE4.2, which QEMU's default processor lacks.
    daemon "$dir/power" unshare --pid --fork --kill-child env LD_PRELOAD=$image/root/$slow_clock \
      qemu-system-x86_64 -accel tcg -cpu Nehalem "${board[@]}" \
      -uuid "$(uuid_of "$1")" -nodefaults -display none -vga std -serial stdio -qmp "pipe:$dir/qmp" -device virtio-rng \
      -drive "file=$dir/disk,format=raw,if=virtio,cache=unsafe" \
      -nic "tap,ifname=$1,script=no,downscript=no,model=virtio-net-pci,mac=02:00:00:00:00:${number[$1]}"
  } 3<>"$dir/qmp.in"
  prefer "$(cat "$dir/power.pid")"
}

# prefer PID: gives that daemon's session the processor before other work, where the kernel schedules by session.
prefer() {
  while [ "$(cut -d ' ' -f 6 "/proc/$1/stat")" != "$1" ] && [ -e "/proc/$1" ]; do sleep 0.01; done
  [ ! -e "/proc/$1/autogroup" ] || echo -10 >"/proc/$1/autogroup"
}

# cut_off HOST: from the other machines. The lab still reaches it.
cut_off() {
  in_lab nft "table bridge $1 { chain forward { type filter hook forward priority 0; iifname $1 drop; oifname $1 drop; }; }"
}
mend() { in_lab nft delete table bridge "$1"; }

# hang_up MACHINE: ends the SSH connection to a boot that is over.
hang_up() { ssh -F none -o "ControlPath=$lab/$1/ssh" -O exit lab 2>/dev/null || true; }
