# The cluster of ops/storage-lab: its members, and one small guest for each kind of storage, named after it.
# shellcheck disable=SC2154 # lab, hosts and number are set in machines.sh, package by the caller

ceph_secret=2a5b08e4-3dca-4ff9-bdb8-0123456789ab

install_member() {
  run_on "$1" 'cat >actorha.deb; dpkg -i actorha.deb >/dev/null; rm actorha.deb
    mkdir -p /etc/actorha; umask 077; echo lab-password | tee /etc/actorha/bmc-{applejack,rainbowdash}.password >/dev/null' <"$package"
}

# start_libvirt HOST KIND…: with Ceph, only libvirt has the key from then on.
start_libvirt() {
  on "$1" 'usermod --append --groups disk libvirt-qemu
    printf "%s\n" "security_driver = \"none\"" "dynamic_ownership = 0" "remember_owner = 0" \
      "stdio_handler = \"file\"" "cgroup_controllers = []" "namespaces = []" >>/etc/libvirt/qemu.conf
    echo "host_uuid = \"$(cat /proc/sys/kernel/random/uuid)\"" >>/etc/libvirt/libvirtd.conf
    systemctl enable -q --now libvirtd; virsh capabilities >/dev/null'
  [[ " ${*:2} " != *" ceph "* ]] || on "$1" "
    echo '<secret><uuid>$ceph_secret</uuid><usage type=\"ceph\"><name>vm</name></usage></secret>' >secret.xml
    virsh -q secret-define secret.xml >/dev/null
    sed -n 's/.*key = //p' /etc/ceph/ceph.client.vm.keyring | tr -d '\n' >key
    virsh -q secret-set-value $ceph_secret --file key; rm key secret.xml /etc/ceph/ceph.client.vm.keyring"
}

# The guests send their serial lines to the referee, each from its own port. Four of them at full speed would use up a host.
qemu_vm() {
  local -A files=([nfs]=/srv/vms/nfs.img [lvm]=/dev/vms/lvm [drbd]=/dev/drbd0 [ceph]=rbd:rbd/ceph:id=vm [mapped]=/dev/mapper/mapped)
  cat <<END
definition = [
  "-machine", "q35,accel=tcg", "-m", "32", "-nodefaults", "-display", "none", "-kernel", "/opt/guest/kernel"
  "-append", "ah.vm={vm} ah.host={host} ah.epoch={epoch} ah.slow", "-serial", "udp:192.0.2.1:9000"
  "-drive", "file=${files[$1]},format=raw,if=virtio,cache=none,werror=stop" ]
END
}

libvirt_vm() {
  local -A ports=([nfs]=9001 [lvm]=9002 [drbd]=9003 [ceph]=9004) sources=(
    [nfs]="type='file'><source file='/srv/vms/nfs.img'/>"
    [lvm]="type='block'><source dev='/dev/vms/lvm'/>"
    [drbd]="type='block'><source dev='/dev/drbd0'/>"
    [ceph]="type='network'><source protocol='rbd' name='rbd/ceph'><host name='192.0.2.14'/></source>
      <auth username='vm'><secret type='ceph' uuid='$ceph_secret'/></auth>")
  cat <<END
driver = libvirt, definition = """
<domain type='qemu'>
  <name>{vm}</name><memory unit='MiB'>32</memory>
  <os><type arch='x86_64' machine='q35'>hvm</type><kernel>/opt/guest/kernel</kernel>
    <cmdline>ah.vm={vm} ah.host={host} ah.epoch={epoch} ah.slow</cmdline></os>
  <features><acpi/></features>
  <devices>
    <disk ${sources[$1]}
      <driver name='qemu' type='raw' cache='none' error_policy='stop'/><target dev='vda' bus='virtio'/></disk>
    <serial type='udp'><source mode='bind' host='0.0.0.0' service='${ports[$1]}'/><source mode='connect' host='192.0.2.1' service='9000'/></serial>
    <controller type='usb' model='none'/><memballoon model='none'/>
  </devices>
</domain>"""
END
}

# configuration DRIVER KIND…
configuration() {
  local host kind
  printf 'cluster {\nname = storage-lab\nwitnesses = [ witness ]\n'
  for host in "${hosts[@]}"; do
    cat <<END
devices.bmc-$host { driver = ipmi, port = 62${number[$host]}, user = fencer, timeout = 15s }
hosts.$host { memory = 1G, fencing = [ { device = bmc-$host, plug = "192.0.2.1" } ] }
END
  done
  for kind in "${@:2}"; do
    printf 'vms.%s { memory = 160M, stop-grace = 20s, health {}, hosts = [ applejack, rainbowdash ]\n%s\n}\n' "$kind" "$("$1_vm" "$kind")"
  done
  printf 'policies { max-fences = 100, power-on-after-fence = stay-off }\n%s\n}\n' "${ACTORHA_SITE_KEYS-}"
}

# create_cluster DRIVER KIND…
create_cluster() {
  local host joins kind began=$SECONDS
  configuration "$@" | run_on witness 'cat >site.conf'
  run_on witness actorha init --config site.conf --yes --host applejack=192.0.2.11 --host rainbowdash=192.0.2.12 \
    --witness witness=192.0.2.13 >"$lab/init.log" </dev/null
  mapfile -t joins < <(grep -o 'actorha join .*' "$lab/init.log")
  on applejack "${joins[0]}" 2>>"$lab/init.log"
  on rainbowdash "${joins[1]}" 2>>"$lab/init.log"
  # On an emulated kernel QEMU can take longer than the default 10 s to load Ceph's libraries.
  [ "$1" != qemu ] || on "${hosts[*]}" 'echo "member.qemu.start-timeout = 60s" >>/etc/actorha/actorha.conf'
  # User-mode Linux has no firmware, so a file holds the UUID by which each host's BMC identifies it.
  for host in "${hosts[@]}"; do
    on "$host" "mkdir -p /etc/firmware/class/dmi/id; echo $(uuid_of "$host") >/etc/firmware/class/dmi/id/product_uuid
      echo 'member.sysfs-dir = \"/etc/firmware\"' >>/etc/actorha/actorha.conf; systemctl restart actorha-agent"
  done
  until on witness 'actorha protect --yes' 2>>"$lab/init.log"; do
    [ $((SECONDS - began)) -lt 600 ] || fail "observe mode cannot be ended: see $lab/init.log"
    sleep 2
  done
  # A domain that did not run then stays off.
  [ "$1" != libvirt ] || for kind in "${@:2}"; do on witness "actorha vm start $kind" >>"$lab/init.log"; done
}
