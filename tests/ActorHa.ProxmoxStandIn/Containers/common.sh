#!/bin/bash
# What the stand-in's programs for containers share. They are shell scripts, so that they also run on hosts without .NET.
# node.env sets: node, pve, run, task_logs, snippets, refused, backups_last, lxc_path, groups, load, systemctl and store.
# shellcheck disable=SC2154
set -eu
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:$PATH
here=${BASH_SOURCE[0]%/*}
# shellcheck source=/dev/null
. "$here/node.env"

die() {
  printf '%s\n' "$*" >&2
  exit 255
}

unknown() {
  echo "pct $*" >>"$refused"
  die "the stand-in does not know pct $*"
}

conf() { echo "$pve/nodes/$node/lxc/$id.conf"; }
need_conf() { [ -e "$(conf)" ] || die "Configuration file 'nodes/$node/lxc/$id.conf' does not exist"; }
need_quorum() { [[ $(stat -c %A "$pve/nodes/$node") == drw* ]] || die 'cluster not ready - no quorum?'; }
need_no_lock() { [ -z "$(setting lock)" ] || die "CT is locked ($(setting lock))"; }
current() { sed '/^\[/,$d' "$(conf)"; }
setting() { sed -n "/^\[/q; s/^$1: //p" "$(conf)"; }

# write TEXT: beside the configuration, then into its place.
write() { printf '%s\n' "$1" >"$(conf).tmp.$$" && mv "$(conf).tmp.$$" "$(conf)" || die "unable to write $(conf)"; }

# change KEY [VALUE]: without a value, the setting is removed.
change() { write "$([ -z "${2-}" ] || echo "$1: $2"; new_identity "$@"; sed "/^\[/,\$b; /^$1: /d" "$(conf)")"; }

# A write gives a container without an identity one, unless it migrates (pve-guest-common, write_config).
new_identity() {
  [ -n "$(setting meta)" ] || [ "$*" = 'lock migrate' ] ||
    echo "meta: rtime=${EPOCHSECONDS}000,uid=$(head -c 1000 /dev/urandom | LC_ALL=C tr -dc a-z2-7 | cut -c 1-20)"
}

take_file_lock() {
  mkdir -p "$run"
  exec 9>"$run/pve-config-$id.lock"
  flock -w 10 9 || die "can't lock file '/run/lock/lxc/pve-config-$id.lock' - got timeout"
}

# Proxmox asks only whether the monitor's socket exists.
is_running() { grep -q "@$lxc_path/$id/command" /proc/net/unix; }

# check_hookscript SCRIPT: as in pve-guest-common, its storage must be enabled.
check_hookscript() {
  if [ -e "$pve/storage.cfg" ] && sed -n "/^[a-z]*: ${1%%:*}\$/,/^\$/p" "$pve/storage.cfg" | grep -qE '^\s+disable( 1)?$'; then
    echo "storage '${1%%:*}' is disabled" >&2
    return 1
  fi
  [ -x "$snippets/${1#*snippets/}" ] || { echo "script '$1' does not exist" >&2; return 1; }
}

hookscript() {
  local script
  script=$(setting hookscript)
  [ -n "$script" ] || return 0
  if check_hookscript "$script" && "$snippets/${script#*snippets/}" "$id" "$1" 9>&-; then return 0; fi
  [ "$1" != pre-start ] || die "hookscript error for $id on $1"
}

# One line for each mount point, the root first: its file, device, folder or zfs:DATASET, and its place in the container.
mount_points() {
  local value volume section
  { setting rootfs; setting 'mp[0-9]*'; } | while read -r value; do
    volume=${value%%,*}
    if [[ $volume != /* ]]; then
      section=$(sed -n "/^[a-z]*: ${volume%%:*}\$/,/^\$/p" "$pve/storage.cfg")
      if [[ $section =~ vgname\ ([a-z]+) ]]; then volume=/dev/${BASH_REMATCH[1]}/${volume#*:}
      elif [[ $section =~ ^zfspool:.*pool\ ([^[:space:]]+) ]]; then volume=zfs:${BASH_REMATCH[1]}/${volume#*:}
      elif [[ $section =~ path\ ([^[:space:]]+) ]]; then volume=${BASH_REMATCH[1]}/images/${volume#*:}; fi
    fi
    if [[ $value =~ ,mp=([^,]+) ]]; then echo "$volume ${BASH_REMATCH[1]}"; else echo "$volume /"; fi
  done
}

# activate y|n
activate() {
  local volume _
  mount_points | while read -r volume _; do
    [[ $volume != /dev/* ]] || lvchange -qq -a "$1" "$volume" 9>&-
    if [ "$1" = n ]; then continue
    elif [[ $volume == zfs:* ]]; then [ "$(zfs get -H -o value mounted "${volume#zfs:}")" = yes ] || zfs mount "${volume#zfs:}"
    else [ -e "$volume" ] || die "volume '$volume' does not exist"; fi
  done
}

# mount_all FOLDER: a loop device is detached by the last unmount.
mount_all() {
  local volume place
  mount_points | while read -r volume place; do
    mkdir -p "$1$place"
    if [[ $volume == zfs:* ]]; then mount-subvolume "${volume#zfs:}" "$1$place"
    elif [ -d "$volume" ]; then mount --bind "$volume" "$1$place"
    else mount -t ext4 "$volume" "$1$place"; fi
  done
  echo "$node mounted $id" >>"$store/mounts"
}

unmount_all() {
  umount --recursive "$1"
  echo "$node unmounted $id" >>"$store/mounts"
}
