# shellcheck shell=bash
# A stock Debian 13 that boots through GRUB, its initramfs and systemd in QEMU. Source it after lib.sh and debian/machine.sh.
#   vm_root ROOT PACKAGE; (add files to ROOT); vm_disk ROOT FOLDER; vm_boot FOLDER QEMU-OPTION…; in_vm FOLDER SCRIPT; vm_halt FOLDER
# It needs root, debootstrap, mke2fs, sfdisk, qemu-img and QEMU, but neither KVM nor a loop device. The downloaded root is kept.
# shellcheck disable=SC2154 # machine.sh sets roots.

# The last three only save time. With random addresses, QEMU would translate the code of every new process again.
vm_parameters='console=ttyS0 nohibernate norandmaps mitigations=off cryptomgr.notests'

# debian_root_with_kernel: prints the folder of a Debian 13 with its kernel, GRUB's programs, QEMU, and what the package depends on.
# Not grub-pc, whose installation would look for this machine's disks.
debian_root_with_kernel() {
  local root=$roots/debian-trixie-kernel base
  if [ ! -e "$root/.complete" ]; then
    base=$(debian_root trixie) || exit 1
    copy_root "$base" "$root"
    printf 'installing the kernel\n' >&2
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
    unshare --mount --pid --fork --mount-proc="$root/proc" chroot "$root" env DEBIAN_FRONTEND=noninteractive \
      apt-get install -y --no-install-recommends linux-image-amd64 initramfs-tools zstd grub-pc-bin grub2-common \
      systemd-sysv udev kmod procps etcd-server qemu-system-x86 >"$root.log" 2>&1 ||
      fail "the kernel could not be installed: see $root.log"
    rm -f "$root"/usr/sbin/policy-rc.d "$root"/var/cache/apt/archives/*.deb
    touch "$root/.complete"
  fi
  printf '%s\n' "$root"
}

# vm_root ROOT PACKAGE: makes a copy of that Debian with the package, a serial console, and the service that in_vm talks to.
vm_root() {
  local root=$1 base
  base=$(debian_root_with_kernel) || exit 1
  copy_root "$base" "$root"
  echo '/dev/vda1 / ext4 defaults 0 0' >"$root/etc/fstab"
  echo '127.0.0.1 localhost' >"$root/etc/hosts"
  sed "s/^GRUB_TIMEOUT=.*/GRUB_TIMEOUT=0/; s/^GRUB_CMDLINE_LINUX=.*/GRUB_CMDLINE_LINUX='$vm_parameters'/" \
    "$root/usr/share/grub/default/grub" >"$root/etc/default/grub"
  install /dev/stdin "$root/usr/local/sbin/test-commands" <<'END'
#!/bin/bash
until [ -e /dev/virtio-ports/commands ]; do sleep 1; done
exec <>/dev/virtio-ports/commands >&0 2>&0
while read -r quoted; do
  (set -e; eval "eval $quoted") </dev/null
  echo "@exit $?"
done
END
  printf '[Service]\nExecStart=/usr/local/sbin/test-commands\n[Install]\nWantedBy=multi-user.target\n' \
    >"$root/etc/systemd/system/test-commands.service"
  cp "$2" "$root/root/actorha.deb"
  chroot "$root" sh -ec 'systemctl disable etcd; systemctl enable test-commands; dpkg -i /root/actorha.deb' >"$root.log" 2>&1 ||
    fail "the package could not be installed: $(cat "$root.log")"
}

# vm_disk ROOT FOLDER: writes FOLDER/disk, with GRUB in its first sectors. update-grub in the machine replaces the menu written here.
vm_disk() {
  local root=$1 disk=$2/disk.raw grub=$1/boot/grub
  mkdir -p "$2" "$grub"
  cp -R "$root/usr/lib/grub/i386-pc" "$grub"
  printf 'linux /vmlinuz root=/dev/vda1 ro %s quiet\ninitrd /initrd.img\nboot\n' "$vm_parameters" >"$grub/grub.cfg"
  chroot "$root" grub-mkimage -O i386-pc -o /boot/grub/i386-pc/core.img -p '(hd0,msdos1)/boot/grub' biosdisk part_msdos ext2
  rm -f "$disk"
  truncate -s 4097M "$disk"
  echo 'start=2048, bootable' | sfdisk --quiet --no-reread --no-tell-kernel "$disk"
  mke2fs -q -F -t ext4 -E offset=1048576 -d "$root" "$disk" 4096M
  dd if="$grub/i386-pc/boot.img" of="$disk" bs=440 count=1 conv=notrunc status=none
  dd if="$grub/i386-pc/core.img" of="$disk" bs=512 seek=1 conv=notrunc status=none
  qemu-img create -q -f qcow2 -F raw -b disk.raw "$2/disk"
}

now_ms() { echo $((${EPOCHREALTIME//[.,]/} / 1000)); }

# vm_boot FOLDER QEMU-OPTION…: returns when the machine takes commands. A reset ends QEMU, and FOLDER/ended then has the time of now_ms.
vm_boot() {
  local vm=$1
  rm -f "$vm"/{ended,{commands,monitor}.{in,out}}
  mkfifo "$vm"/{commands,monitor}.{in,out}
  # In a session of its own, the kernel gives QEMU its share of the processors beside a build.
  {
    setsid qemu-system-x86_64 -accel tcg -m 1536 -nodefaults -display none -vga std -no-reboot \
      -pidfile "$vm/pid" -serial "file:$vm/console" -monitor "pipe:$vm/monitor" \
      -drive "file=$vm/disk,format=qcow2,if=virtio,cache=unsafe" -device virtio-rng -device virtio-serial \
      -chardev "pipe,id=commands,path=$vm/commands" -device virtserialport,chardev=commands,name=commands "${@:2}" &&
      now_ms >"$vm/ended" || echo failed >"$vm/ended"
  } >"$vm/qemu.log" 2>&1 </dev/null &
  in_vm "$vm" true || fail "Debian did not boot: $(tail "$vm/qemu.log" "$vm/console")"
}

# in_vm FOLDER SCRIPT: runs it there with bash -e, and passes on its output and exit code; 255 if the machine ends, or after 30 minutes.
in_vm() {
  local part line='' deadline=$((SECONDS + 1800))
  printf '%q\n' "$2" >&3
  while [ $SECONDS -lt $deadline ]; do
    if IFS= read -r -t 1 part; then
      line+=$part
      if [[ $line == *'@exit '* ]]; then printf %s "${line%@exit *}"; return "${line##* }"; fi
      printf '%s\n' "$line"
      line=''
    else
      line+=$part
      [ ! -e "$1/ended" ] || break
    fi
  done
  return 255
} 3<>"$1/commands.in" <>"$1/commands.out"

# vm_save FOLDER NAME: saves the running machine with its disk, and ends it. vm_boot with -loadvm NAME continues from there, many times.
vm_save() {
  printf 'stop\nsavevm %s\nquit\n' "$2" 1<>"$1/monitor.in"
  vm_await_end "$1"
}

# vm_await_end FOLDER
vm_await_end() {
  local _
  for _ in {1..600}; do [ -s "$1/ended" ] || sleep 0.5; done
  grep -qs '^[0-9]' "$1/ended" || fail "the machine still runs after 5 minutes, or QEMU has failed: $(tail "$1/qemu.log" "$1/console")"
}

# vm_halt FOLDER: cuts the machine's power.
vm_halt() {
  [ -e "$1/pid" ] && [ ! -e "$1/ended" ] || return 0
  kill "$(cat "$1/pid")"
  vm_await_end "$1"
}
