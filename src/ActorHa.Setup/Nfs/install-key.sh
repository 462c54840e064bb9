#!/bin/sh
# Runs as root on an NFS server, through SSH from a host: install-key CLUSTER HOST PUBLIC-KEY TEXT-OF-NFS-CLIENTS
# It installs the program, and gives the host this line in authorized_keys:
#   restrict,command="PROGRAM ADDRESS…" TYPE KEY actorha cluster=CLUSTER host=HOST address=ADDRESS
# A host knows only its own address, so the addresses in all lines of the cluster are collected from these comments.
set -euf
export LC_ALL=C

cluster=$1 host=$2 key=$3 text=$4
usual_program=/usr/local/sbin/actorha-nfs-clients
# For a server whose /usr is read-only. sshd runs a command in root's home, and through sh that home may be mounted with noexec.
home_program='sh .ssh/actorha-nfs-clients'
# Tests set a prefix for the server's paths.
root=${ACTORHA_NFS_ROOT-}
keys=$HOME/.ssh/authorized_keys
new=$HOME/.ssh/actorha-keys.$$
connection=${SSH_CONNECTION-}
own_address=${connection%% *}

fail() { echo "$*" >&2; exit 1; }

is_address() { case $1 in '' | *[!0-9a-fA-F:.]*) return 1 ;; esac; }

add_address() {
  is_address "$1" || return 0
  case "$addresses " in *" $1 "*) ;; *) addresses="$addresses $1" ;; esac
}

# Splits a line that runs the program, in either place, into its addresses (listed) and what follows them (rest).
split_line() {
  case $1 in
    "restrict,command=\"$usual_program "*'" '*) listed=${1#*"$usual_program "} ;;
    "restrict,command=\"$home_program "*'" '*) listed=${1#*"$home_program "} ;;
    *) return 1 ;;
  esac
  rest=${listed#*\" }
  listed=${listed%%\"*}
}

is_of_cluster() { case $rest in *" actorha cluster=$cluster host="*" address="*) ;; *) return 1 ;; esac; }

is_of_host() { case $rest in *" actorha cluster=$cluster host=$host address="*) ;; *) return 1 ;; esac; }

# A line without such a comment was written by hand. If it lists this host, its other addresses are those of this cluster's hosts.
is_by_hand_for_cluster() {
  case $rest in *' actorha cluster='*) return 1 ;; esac
  case " $listed " in *" $own_address "*) ;; *) return 1 ;; esac
}

collect_addresses() {
  while IFS= read -r line || [ -n "$line" ]; do
    split_line "$line" || continue
    if is_of_host; then
      has_line=yes
    elif is_of_cluster; then
      add_address "${rest##* address=}"
    elif is_by_hand_for_cluster; then
      for address in $listed; do add_address "$address"; done
    fi
  done
}

print_line() { printf 'restrict,command="%s%s" %s\n' "$program" "$addresses" "$1"; }

rewrite_line() {
  if ! split_line "$1" || ! is_of_cluster; then
    printf '%s%b' "$1" "$2"
  elif is_of_host; then
    print_line "$own_rest"
  else
    print_line "$rest"
  fi
}

# A new line goes first, so that a last line without a newline stays as it is.
rewrite_keys() {
  [ "$has_line" = yes ] || print_line "$own_rest"
  while IFS= read -r line; do rewrite_line "$line" '\n'; done
  [ -z "$line" ] || rewrite_line "$line" ''
}

install_program() {
  mkdir -p "${1%/*}" && printf '%s' "$text" >"$1.$$" && chmod 755 "$1.$$" && mv -f "$1.$$" "$1"
}

is_address "$own_address" || fail "the server does not say from which address this host comes"
[ "$(uname -s)" = Linux ] || fail "the server does not run Linux"
nfsd=$root/proc/fs/nfsd
if [ -e "$nfsd/threads" ] && [ ! -d "$nfsd/clients" ]; then fail "the server needs Linux 5.3 or later"; fi

umask 077
mkdir -p "$HOME/.ssh"
if (umask 022 && install_program "$root$usual_program") 2>/dev/null; then
  program=$usual_program
else
  install_program "$HOME/.ssh/actorha-nfs-clients" || fail "the program can be written neither to /usr/local/sbin nor to $HOME/.ssh"
  program=$home_program
fi

[ -e "$keys" ] || : >"$keys"
addresses=" $own_address" has_line=no
own_rest="$key actorha cluster=$cluster host=$host address=$own_address"
collect_addresses <"$keys"
# Sorted, so that each host writes the same list.
addresses=$(for address in $addresses; do echo "$address"; done | sort | while read -r address; do printf ' %s' "$address"; done)
rewrite_keys <"$keys" >"$new"
# The file is overwritten and not replaced: on Proxmox VE it is a link into the cluster's file system.
cmp -s "$new" "$keys" || cat "$new" >"$keys" || fail "$keys cannot be written: its new text is in $new"
rm "$new"
