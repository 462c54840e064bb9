# shellcheck shell=bash
# The site of ops/stock-lab, set up as docs/tutorial-libvirt.md and docs/storage.md say.
# shellcheck disable=SC2154 # lab and hosts are set in machines.sh

declare -A guest_of=([pve1]=mail [pve2]=wiki)

# await WHAT COMMAND…
await() {
  local began=$SECONDS
  until "${@:2}" >"$lab/await.$BASHPID" 2>&1 </dev/null; do
    [ $((SECONDS - began)) -lt 900 ] || fail "waited 15 minutes for $1: $(tail -n 30 "$lab"/await.*)"
    sleep 5
  done
  rm "$lab/await.$BASHPID"
}

# shows COMMAND PATTERN: whether that command of actorha prints such a line on the witness, where it is quickest.
shows() { run_on witness "actorha $1 | grep -E '$2'" </dev/null; }

other_than() { if [ "$1" = pve1 ]; then echo pve2; else echo pve1; fi; }

await_hosts() {
  local host
  for host in "${hosts[@]}"; do await "$host to take VMs" shows status "^$host +host +online .* yes "; done
}

# await_guest GUEST HOST
await_guest() {
  await "$1 to run on $2" shows 'vm list' "^$1 +libvirt +$2 +running"
  await "libvirt to run $1 on $2" run_on "$2" "virsh domstate $1 | grep -x running"
}

await_protection() { await "$1 to be protected" shows 'vm list' "^$1 .* running +protected"; }

# place GUEST HOST
place() {
  await_hosts
  await_protection "$1"
  shows 'vm list' "^$1 +libvirt +$2 " >/dev/null || on witness "actorha vm move $1 $2 --live --wait"
  await_guest "$1" "$2"
  await_protection "$1"
}

# The export has Linux's default, root_squash, and only QEMU's user may write to it.
set_up_storage() {
  on storage 'install -d -o libvirt-qemu -g libvirt-qemu /srv/vms
    echo "/srv/vms 192.0.2.0/24(rw,sync,no_subtree_check)" >/etc/exports
    printf "[nfsd]\ngrace-time = 10\n" >>/etc/nfs.conf
    systemctl enable -q --now nfs-server'
  on "${hosts[*]}" 'mkdir /srv/vms
    echo "storage:/srv/vms /srv/vms nfs hard,vers=4.2,nofail,x-systemd.before=actorha-storage.service" >>/etc/fstab
    systemctl daemon-reload
    mount /srv/vms
    echo "dynamic_ownership = 0" >>/etc/libvirt/qemu.conf
    echo "swtpm_user = \"libvirt-qemu\"" >>/etc/libvirt/qemu.conf
    chown -R libvirt-qemu /var/lib/swtpm-localca
    systemctl restart libvirtd
    virsh capabilities | grep -q "<model>apparmor"'
}

# What init writes for the tutorial's answers, with timers that an emulated host can keep from its first start.
configuration() {
  cat <<END
cluster {
  name = office
  witnesses = [ witness ]
  timers { beat = 500ms, look-after = 4s, suspect-after = 10s, mind-timeout = 10s, challenge = 2s, agent-grace = 2m, startup-grace = 3m }
  timers { pulse = 3s, quorum-timeout = 12s, reread = 6s, device-patience = 5s, takeover-after = 15s }
  policies.max-fences = 100
  devices.ipmi { driver = ipmi, user = fencer }
  hosts.pve1 { memory = 2G, fencing = [ { device = ipmi, plug = $(bmc_of pve1) } ] }
  hosts.pve2 { memory = 2G, fencing = [ { device = ipmi, plug = $(bmc_of pve2) } ] }
}
END
}

play_cluster() {
  local joins
  configuration | run_on pve1 'cat >site.conf; umask 077; echo lab-password >password'
  run_on pve1 actorha init --yes --config site.conf --fence-password-file password --disable-sleep yes \
    --host pve1=192.0.2.11 --host pve2=192.0.2.12 --witness witness=192.0.2.13 </dev/null | tee "$lab/init.log"
  mapfile -t joins < <(grep -o 'actorha join .*' "$lab/init.log")
  on witness "${joins[1]}"
  on pve2 "${joins[0]}"
  await "the end of observe mode" on witness 'actorha protect --yes'
  await_hosts
}

# install_guest HOST NAME OPTION…: with the tutorial's options for virt-install, and these.
install_guest() {
  on "$1" "runuser -u libvirt-qemu -- truncate -s 64M /srv/vms/$2.img
    virt-install --quiet --name $2 --memory 256 --disk /srv/vms/$2.img,format=raw,cache=none \
      --import --osinfo generic --network none --graphics none --noautoconsole ${*:3}"
  await_guest "$2" "$1"
}

# add_guest HOST NAME: without an operating system, it ignores its power button, so every stop kills it at once.
add_guest() {
  on "$1" "actorha vm add $2 --yes; actorha vm set $2 stop-grace=0s"
  await_protection "$2"
}

install_own_guest() { install_guest "$1" "${guest_of[$1]}"; }

play_guest() {
  local host
  each "${hosts[*]}" install_own_guest
  for host in "${hosts[@]}"; do add_guest "$host" "${guest_of[$host]}"; done
}
