# The storage of ops/storage-lab, set up as docs/storage.md says. Each kind has one disk of 4 MiB.

# shellcheck disable=SC2154 # hosts is set in machines.sh
serve_nfs() {
  on storage 'install -d -m 777 /srv/vms; truncate -s 4M /srv/vms/nfs.img; chmod 666 /srv/vms/nfs.img
    echo "/srv/vms 192.0.2.0/24(rw,sync,no_subtree_check,fsid=7)" >/etc/exports
    systemctl enable -q --now nfs-server'
  on "${hosts[*]}" 'mkdir -p /srv/vms; echo "storage:/srv/vms /srv/vms nfs hard,nofail,vers=4.2" >/etc/fstab
    systemctl daemon-reload; mount -a'
  # For sites with an nfs-command.
  run_on storage install /dev/stdin /usr/local/sbin/actorha-nfs-clients <"$repository/ops/nfs-clients"
  ssh-keygen -q -t ed25519 -N '' -f "$lab/nfs-key"
  printf 'restrict,command="/usr/local/sbin/actorha-nfs-clients 192.0.2.11 192.0.2.12" %s\n' "$(cat "$lab/nfs-key.pub")" |
    run_on storage 'cat >>.ssh/authorized_keys'
  each "${hosts[*]}" install_nfs_key
}

install_nfs_key() {
  run_on "$1" 'install -m 600 /dev/stdin /root/nfs-key; ssh-keyscan -t ed25519 192.0.2.14 >.ssh/known_hosts 2>/dev/null' <"$lab/nfs-key"
}

# serve_lun NAME SIZE: the file /srv/NAME, to which both hosts log in at boot.
serve_lun() {
  on storage "truncate -s $2 /srv/$1
    printf '<target iqn.2026-01.test.lab:$1>\nbacking-store /srv/$1\n</target>\n' >/etc/tgt/conf.d/$1.conf
    systemctl enable -q --now tgt; tgt-admin --execute"
  on "${hosts[*]}" "sed -i 's/^node.startup = manual/node.startup = automatic/' /etc/iscsi/iscsid.conf
    { iscsiadm -m discovery -t sendtargets -p 192.0.2.14; iscsiadm -m node -T iqn.2026-01.test.lab:$1 --login; } >/dev/null; udevadm settle"
}

# Both hosts have the same data in it, but nothing in /sys shows that.
serve_mapped() {
  serve_lun mapped 4M
  on "${hosts[*]}" 'lun=/dev/disk/by-path/ip-192.0.2.14:3260-iscsi-iqn.2026-01.test.lab:mapped-lun-1
    cat >/etc/systemd/system/lab-mapped.service <<END
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec "until [ -e $lun ]; do sleep 1; done; echo 0 8192 linear $lun 0 | dmsetup create mapped"
[Install]
WantedBy=multi-user.target
END
    systemctl enable -q --now lab-mapped'
}

# No host activates the volume by itself.
serve_lvm() {
  serve_lun lun 64M
  on applejack 'vgcreate -qq --setautoactivation n vms /dev/disk/by-path/*:lun-lun-1; lvcreate -qq -y -L 4M -n lvm vms; lvchange -an vms/lvm'
}

serve_drbd() {
  on "${hosts[*]}" 'truncate -s 8M /srv/drbd
    cat >/etc/drbd.d/vm.res <<END
resource vm {
  device /dev/drbd0; disk /dev/loop7; meta-disk internal;
  net { protocol C; }
  disk { fencing resource-and-stonith; }
  handlers { fence-peer "/usr/lib/actorha/drbd-fence-peer"; }
  on applejack { address 192.0.2.11:7788; }
  on rainbowdash { address 192.0.2.12:7788; }
}
END
    cat >/etc/systemd/system/lab-drbd.service <<END
[Unit]
After=network.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec "modprobe -a loop drbd; losetup -j /srv/drbd | grep -q . || losetup /dev/loop7 /srv/drbd; drbdadm up vm"
[Install]
WantedBy=multi-user.target
END
    sed -i "s/usage-count yes;/usage-count no; cmd-timeout-long 0;/" /etc/drbd.d/global_common.conf
    modprobe loop; losetup /dev/loop7 /srv/drbd; drbdadm create-md --force vm >/dev/null 2>&1
    systemctl enable -q --now lab-drbd'
  on applejack 'drbdadm wait-connect vm; drbdadm new-current-uuid --clear-bitmap vm/0'
}

# One monitor, and one OSD that keeps its data in memory.
serve_ceph() {
  on "storage ${hosts[*]}" 'printf "%s\n" [global] fsid=0b0e5b2e-6d57-4a52-9d53-0123456789ab mon_host=192.0.2.14 osd_pool_default_size=1 \
    osd_objectstore=memstore memstore_device_bytes=268435456 osd_crush_chooseleaf_type=0 >/etc/ceph/ceph.conf'
  on storage 'cd /etc/ceph; exec >/var/log/ceph-setup.log 2>&1; admin=ceph.client.admin.keyring
    ceph-authtool -C $admin -g -n client.admin --cap mon "allow *" --cap osd "allow *" --cap mgr "allow *"
    ceph-authtool -C vm.keyring -g -n client.vm --cap mon "profile rbd" --cap osd "profile rbd"
    mkdir -p /var/lib/ceph/osd/ceph-0
    ceph-authtool -C /var/lib/ceph/osd/ceph-0/keyring -g -n osd.0 --cap mon "allow profile osd" --cap osd "allow *"
    ceph-authtool -C mon.keyring -g -n mon. --cap mon "allow *"
    cat $admin vm.keyring /var/lib/ceph/osd/ceph-0/keyring >>mon.keyring
    ceph-mon --mkfs -i storage --keyring mon.keyring; ceph-mon -i storage
    ceph osd create; ceph-osd -i 0 --mkfs; ceph-osd -i 0
    ceph osd pool create rbd 1; rbd pool init rbd; rbd create -s 4M ceph'
  run_on storage cat /etc/ceph/vm.keyring >"$lab/ceph.keyring"
  each "${hosts[*]}" install_ceph_key
}

install_ceph_key() { run_on "$1" 'cat >/etc/ceph/ceph.client.vm.keyring' <"$lab/ceph.keyring"; }
