#!/bin/sh
# install-watchdog.sh DRIVER SOCKET EXPIRIES: gives a lab host what a server has of a watchdog. DRIVER is the program of watchdog.c.
# The driver is loaded at each boot, as udev would do. It has nowayout only if modprobe.d says so, and the kernel's command line has only
# what update-grub has written.
set -eu

install "$1" /usr/local/sbin/lab-watchdog
mkdir -p /boot/grub /etc/default/grub.d /etc/modprobe.d
: >/boot/grub/grub.cfg
dpkg-divert --quiet --local --rename --add /usr/sbin/modprobe

install /dev/stdin /usr/sbin/update-grub <<'END'
#!/bin/sh
for file in /etc/default/grub.d/*.cfg; do [ ! -e "$file" ] || . "$file"; done
echo "linux /vmlinuz $GRUB_CMDLINE_LINUX" >/boot/grub/grub.cfg
END

install /dev/stdin /usr/sbin/modprobe <<'END'
#!/bin/sh
case $* in
  '-r wdat_wdt') rm /run/wdat_wdt.loaded ;;
  wdat_wdt)
    [ ! -e /run/wdat_wdt.loaded ] || exit 0
    : >/run/wdat_wdt.loaded
    cat /etc/modprobe.d/*.conf 2>/dev/null | grep -c '^options wdat_wdt .*nowayout=1' >/sys/class/watchdog/watchdog0/nowayout || true ;;
  *) exit 1 ;;
esac
END

install /dev/stdin /usr/local/sbin/load-lab-watchdog <<'END'
#!/bin/sh -e
mkdir -p /sys/class/watchdog/watchdog0/device/driver
cd /sys/class/watchdog/watchdog0
ln -s ../../../../module/wdat_wdt device/driver/module
echo wdat_wdt >identity
echo 0x8180 >options
echo inactive >state
echo 60 >timeout
/usr/sbin/modprobe wdat_wdt
if grep -q watchdog.stop_on_reboot=0 /boot/grub/grub.cfg; then echo 0; else echo -1; fi >/run/stop_on_reboot
mount --bind /run/stop_on_reboot /sys/module/watchdog/parameters/stop_on_reboot || true
: >/dev/watchdog0
ln -s watchdog0 /dev/watchdog
exec /usr/local/sbin/lab-watchdog "$1" /dev/watchdog0 "$PWD" "$2"
END

cat >/etc/systemd/system/lab-watchdog.service <<END
[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=forking
ExecStart=/usr/local/sbin/load-lab-watchdog $2 $3
[Install]
WantedBy=sysinit.target
END
systemctl enable --quiet --now lab-watchdog
