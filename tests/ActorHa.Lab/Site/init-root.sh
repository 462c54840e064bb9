#!/bin/bash
# Becomes process 1 of a lab host that boots a Debian of its own under systemd. It shares only the lab's directory with the machine.
# Given by the lab in the environment: LAB_HOST, LAB_HOME (hosts/<name>), LAB_ADDRESS (a.b.c.d/len), LAB_BOOT_ID. The file etc/root names
# the Debian, which is not changed: what the host writes goes to its disk.
set -eu
trap 'echo "init: line $LINENO failed"' ERR

lab=$(dirname "$(dirname "$LAB_HOME")")
ip link set lo up
device=eth0
if [ -e "$LAB_HOME/etc/bridge" ]; then
  device=$(cat "$LAB_HOME/etc/bridge")
  ip link add "$device" address "$(ip -brief link show eth0 | awk '{ print $3 }')" up type bridge
  ip link set eth0 master "$device"
  ip link add internal up type bridge
fi
ip addr add "$LAB_ADDRESS" dev "$device"
ip link set eth0 up
hostname "$LAB_HOST"

mkdir -p "$LAB_HOME"/disk/{upper,work,root}
mount -t overlay -o "lowerdir=$(cat "$LAB_HOME/etc/root"),upperdir=$LAB_HOME/disk/upper,workdir=$LAB_HOME/disk/work" \
  overlay "$LAB_HOME/disk/root"
cd "$LAB_HOME/disk/root"
echo "$LAB_HOST" >etc/hostname
cp "$LAB_HOME/etc/hosts" etc/hosts
mkdir -p ".$lab" old
mount --bind "$lab" ".$lab"

mount -t tmpfs -o mode=755 run run
mkdir -p run/lab run/systemd/system
cp -r "$LAB_HOME"/etc/installed/systemd/system/*.service.d run/systemd/system/
echo "$LAB_BOOT_ID" >run/boot_id

# With /sys and /proc/sys read-only, systemd leaves the machine's own settings alone.
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount --bind run/boot_id proc/sys/kernel/random/boot_id
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
[ ! -e "$LAB_HOME/etc/power-state" ] || mount --bind -o ro "$LAB_HOME/etc/power-state" sys/power/state
# A host with a BMC has the UUID that its BMC reports.
if [ -d "$LAB_HOME/etc/sys/class" ]; then
  cp -r "$LAB_HOME/etc/sys/class" run/lab/class
  mount --mkdir --bind sys/class/net run/lab/class/net
  mount --rbind run/lab/class sys/class
fi
mount -t tmpfs -o mode=755 dev dev
mount --mkdir -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx
for device in fuse net/tun; do [ ! -e /dev/$device ] || cp -a --parents /dev/$device .; done
[ ! -e dev/net/tun ] || chmod 666 dev/net/tun
for device in null zero full random urandom tty; do cp -a /dev/$device dev; done

pivot_root . old
hash -r
umount -l /old
exec env -i container=lab /lib/systemd/systemd --unit=multi-user.target
