# A clean Debian under systemd in namespaces, for ops/test-package. Source it after lib.sh.

# Not in the repository: dotnet format would follow their links to /proc and /run.
roots=/var/cache/actorha-test

# debian_root SUITE: prints the folder of a minimal Debian. etcd-server and Postfix are downloaded into it, not installed.
debian_root() {
  local root=$roots/debian-$1
  if [ ! -e "$root/.complete" ] || ! compgen -G "$root/var/cache/apt/archives/postfix_*" >/dev/null; then
    printf 'downloading Debian %s\n' "$1" >&2
    rm -rf --one-file-system "$root"
    mkdir -p "$root"
    { unshare --mount debootstrap --variant=minbase --include=systemd,dbus,ca-certificates,iproute2 "$1" "$root" &&
      chroot "$root" sh -c 'apt-get update && apt-get install -y --download-only --no-install-recommends etcd-server postfix'
    } >"$root.log" 2>&1 || fail "Debian $1 could not be installed: see $root.log"
    touch "$root/.complete"
  fi
  printf '%s\n' "$root"
}

# copy_root FROM TO: begins a root as a copy of another, and replaces what an interrupted run has left.
copy_root() {
  rm -rf --one-file-system "$2"
  cp -a "$1" "$2"
  rm "$2/.complete"
}

# debian_root_with_qemu SUITE: the same with QEMU installed, for the lab's hosts.
debian_root_with_qemu() {
  local root=$roots/debian-$1-qemu
  if [ ! -e "$root/.complete" ]; then
    copy_root "$(debian_root "$1")" "$root"
    chroot "$root" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends qemu-system-x86 >"$root.log" 2>&1 ||
      fail "QEMU could not be installed: see $root.log"
    touch "$root/.complete"
  fi
  printf '%s\n' "$root"
}

# debian_root_for_tutorials SUITE: the same with what the tutorials install downloaded into it, because the lab has no Internet.
debian_root_for_tutorials() {
  local root=$roots/debian-$1-tutorials
  if [ ! -e "$root/.complete" ] || ! compgen -G "$root/var/cache/apt/archives/sshfs_*" >/dev/null; then
    copy_root "$(debian_root_with_qemu "$1")" "$root"
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
    chroot "$root" sh -ec '
      apt-get install -y --download-only etcd-server etcd-client ipmitool
      apt-get install -y --download-only --no-install-recommends libvirt-daemon-system qemu-utils virtinst postfix
      apt-get install -y --download-only --no-install-recommends openssh-server python3 busybox-static lxc sshfs' >"$root.log" 2>&1 ||
      fail "the packages could not be downloaded: see $root.log"
    touch "$root/.complete"
  fi
  printf '%s\n' "$root"
}

# debian_root_with_storage: Debian 12 with User-Mode Linux, both hypervisors, LXC, and the servers and clients of four kinds of storage.
debian_root_with_storage() {
  local root=$roots/debian-bookworm-storage
  if [ ! -e "$root/.complete" ] || [ ! -e "$root/usr/bin/lxc-start" ]; then
    copy_root "$(debian_root bookworm)" "$root"
    printf 'installing the storage servers\n' >&2
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
    unshare --mount --pid --fork --mount-proc="$root/proc" chroot "$root" env DEBIAN_FRONTEND=noninteractive \
      apt-get install -y --no-install-recommends user-mode-linux systemd-sysv udev kmod procps openssh-server etcd-server \
      qemu-system-x86 qemu-utils qemu-block-extra libvirt-daemon-system libvirt-clients fence-agents ipmitool \
      nfs-common nfs-kernel-server open-iscsi tgt lvm2 drbd-utils ceph-mon ceph-osd ceph-common \
      lxc busybox-static >"$root.log" 2>&1 ||
      fail "the storage servers could not be installed: see $root.log"
    rm -f "$root"/usr/sbin/policy-rc.d "$root"/var/cache/apt/archives/*.deb
    touch "$root/.complete"
  fi
  printf '%s\n' "$root"
}

# debian_root_with_zfs: Debian 12 with its kernel and ZFS. Compiling the modules takes about ten minutes of one processor.
debian_root_with_zfs() {
  local root=$roots/debian-bookworm-zfs
  if [ ! -e "$root/.complete" ]; then
    copy_root "$(debian_root bookworm)" "$root"
    printf 'compiling ZFS\n' >&2
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
    sed -i 's/ main$/ main contrib/' "$root/etc/apt/sources.list"
    unshare --mount --pid --fork --mount-proc="$root/proc" chroot "$root" env DEBIAN_FRONTEND=noninteractive sh -ec '
      apt-get update
      apt-get install -y --no-install-recommends linux-image-amd64 linux-headers-amd64 tiny-initramfs busybox-static kmod nbdkit
      apt-get install -y --no-install-recommends zfs-dkms zfsutils-linux
      ls /lib/modules/*/updates/dkms/zfs.ko' >"$root.log" 2>&1 || fail "ZFS could not be installed: see $root.log"
    rm -f "$root"/usr/sbin/policy-rc.d "$root"/var/cache/apt/archives/*.deb
    touch "$root/.complete"
  fi
  # A step of its own, so that a root without it need not compile ZFS again.
  [ -e "$root/usr/lib/openssh/sftp-server" ] ||
    chroot "$root" sh -ec 'apt-get update; apt-get install -y --no-install-recommends openssh-sftp-server' >>"$root.log" 2>&1 ||
    fail "the SFTP server could not be installed: see $root.log"
  printf '%s\n' "$root"
}

# arm64_libraries SUITE: prints a folder with Debian's essential packages for arm64, unpacked.
arm64_libraries() {
  local root=$roots/debian-$1-arm64
  if [ ! -e "$root/.complete" ]; then
    rm -rf --one-file-system "$root"
    mkdir -p "$root"
    debootstrap --foreign --arch=arm64 --variant=minbase "$1" "$root" >"$root.log" 2>&1 || fail "no arm64 libraries: see $root.log"
    touch "$root/.complete"
  fi
  printf '%s\n' "$root"
}

# boot_machine ROOT FOLDER: boots a copy of the root, made in the folder. It has its own devices, processes, control groups and loopback.
boot_machine() {
  local _ hierarchy
  cp -a "$1" "$2/machine"
  printf '127.0.0.1 localhost\n' >"$2/machine/etc/hosts"
  hierarchy=$(findmnt -n -t cgroup2 -o TARGET | head -n 1)
  [ -n "$hierarchy" ] || fail "needs control groups, version 2"
  machine_group=$hierarchy/actorha-package-$$
  mkdir "$machine_group"
  (
    echo $BASHPID >"$machine_group/cgroup.procs"
    exec unshare --mount --pid --net --uts --ipc --cgroup --fork --kill-child bash -ec "$(declare -f machine_init); machine_init \"\$0\"" \
      "$2/machine"
  ) >"$2/boot.log" 2>&1 </dev/null &
  machine_parent=$!
  for _ in {1..600}; do
    machine_pid=$(tr -d ' ' <"/proc/$machine_parent/task/$machine_parent/children") || break
    if [ -n "$machine_pid" ] && [ "$(cat "/proc/$machine_pid/comm" 2>/dev/null)" = systemd ]; then
      case $(inside systemctl is-system-running 2>/dev/null) in running | degraded) return 0 ;; esac
    fi
    sleep 0.2
  done
  cat "$2/boot.log" >&2
  fail "Debian did not boot"
}

# Process 1 of the machine. With /sys and /proc/sys read-only, systemd leaves the real machine's settings alone.
machine_init() {
  local device
  mount --bind "$1" "$1"
  cd "$1" || exit
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount -t tmpfs -o mode=755 dev dev
  for device in null zero full random urandom tty; do cp -a /dev/$device dev; done
  mkdir dev/pts old
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
  pivot_root . old
  hash -r
  umount -l /old
  exec env -i container=actorha-test /lib/systemd/systemd --unit=multi-user.target
}

# inside COMMAND…
inside() {
  nsenter --target "$machine_pid" --all --root --wd env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 \
    DEBIAN_FRONTEND=noninteractive "$@"
}

halt_machine() {
  [ -n "${machine_parent-}" ] || return 0
  # The end of process 1 ends all others, and its parent waits for that.
  kill -KILL "${machine_pid:-$machine_parent}" 2>/dev/null || true
  wait "$machine_parent" 2>/dev/null || true
  find "$machine_group" -depth -type d -delete
}
