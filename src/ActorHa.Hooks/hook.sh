# ---- the same on every host ----
set -f
phase=$2

# Lets it go on. What stood in the VM's configuration before us is asked as it always was.
pass() {
    before=
    [ -n "$earlier" ] && [ -f "$earlier/$1" ] && { read -r _; read -r before; } < "$earlier/$1"
    [ -z "$before" ] && exit 0
    exec "$before" "$@"
}

refuse() {
    printf '%s\n' "$1" >&2
    exit 1
}

# The titles of the tasks above this hook, the nearest first. Proxmox VE names a task's kind and user there.
tasks() {
    pid=$PPID
    for up in 1 2 3 4 5 6 7 8; do
        [ "${pid:-1}" -gt 1 ] || return 0
        tr '\0' '\n' < "/proc/$pid/cmdline" | grep '^task UPID:'
        pid=$(sed -n 's/^PPid:[^0-9]*//p' "/proc/$pid/status")
    done
}

# Whether the hypervisor starts it by itself after a boot. Nobody has asked for that, and it would end an operator's stop.
is_autostart() {
    if [ "$driver" = libvirt ]; then
        [ -e "$libvirt_etc/qemu/autostart/$1.xml" ] || return 1
        [ -n "$(find "$libvirt_run/qemu/autostarted" -mmin -5 2> /dev/null)" ]
        return
    fi
    tasks | grep -q :startall: && [ "$(systemctl is-active pve-guests 2> /dev/null)" = activating ]
}

# note NAME: writes its input to a file that the agent reads. In memory, as the permits.
note() {
    (umask 077 && mkdir -p "$permits/$driver" && cat > "$permits/$driver/$1.$$" && mv "$permits/$driver/$1.$$" "$permits/$driver/$1")
}

# Asks the agent, which records the start in the journal before it answers.
request() {
    # Until libvirt shows the start, this tells the agent that one may come.
    [ "$driver" != libvirt ] || echo $$ | note "$1.starting" || refuse "ActorHa cannot write to $permits: $vm is not started"
    said=$(printf '%s' "$xml" | ACTORHA_SOCKET=$socket actorha --timeout 25s hook request "$vm" "$driver" "$purpose" $$ 2>&1)
    case $? in
        0) pass "$@" ;;
        1) refuse "ActorHa does not let $vm start here: ${said#refused: }" ;;
        *) refuse "ActorHa manages $vm, and its agent on $here does not answer, so it may be running elsewhere: start actorha-agent" ;;
    esac
}

# One file for each VM that ActorHa manages; that it is there is enough, whatever became of its text.
find_entry() {
    entry=
    for id in "$1" "$uuid"; do
        case $id in '' | */*) continue ;; esac
        [ -f "$list/$driver/$id" ] && entry=$list/$driver/$id && break
    done
}

# The disks that libvirt's domain would write to, as the list names them. libvirt indents its XML in a fixed way.
written_disks() {
    printf '%s\n' "$xml" | awk -F "'" -v quote="'" -v managed="$entry" '
        function value(key, i) {
            for (i = 1; i < NF; i += 2) if ($i ~ " " key "=$") return $(i + 1)
            return ""
        }
        function say(disk) {
            gsub(/&apos;/, quote, disk); gsub(/&quot;/, "\"", disk); gsub(/&lt;/, "<", disk); gsub(/&gt;/, ">", disk)
            gsub(/&amp;/, "\\&", disk)
            if (disk != "") print disk
        }
        /^    <(disk|nvram)[ >]/ { disk = "" }
        /^    <nvram.*<\/nvram>/ { disk = $0; gsub(/^ *|<[^>]*>/, "", disk) }
        /^      <source / { disk = value("file") value("dev") }
        /^      <source .*volume=/ { disk = value("volume") " in the pool " value("pool") }
        /^      <source protocol=/ { disk = value("protocol") ":///" value("name") }
        /^      <(readonly|transient)[ \/]/ || (/^      <shareable/ && managed != "") { disk = "" }
        /<\/(disk|nvram)>$/ { say(disk) }
        /^    <qemu:arg / && !/(read-?only|snapshot)(=|&quot;: *)(on|yes|true)|media=cdrom/ {
            disk = value("value")
            if (sub(/^(.*,)?(file|(file\.)?filename)=|^.*&quot;filename&quot;: *&quot;/, "", disk)) sub(/(,|&quot;).*/, "", disk)
            if (disk ~ /^\//) say(disk)
        }'
}

# The names under which the list may have a disk. Of the list's own disks only devices are examined, because a share may hang.
names_of() {
    printf '%s\n' "$1"
    case $1 in /*) readlink -f "$1" ;; esac
    case $1 in /dev/*) ;; *) return ;; esac
    grep -rh '^/dev/' "$list/$driver" | while IFS= read -r device; do
        # shellcheck disable=SC3013 # dash and BusyBox have -ef.
        [ ! "$device" -ef "$1" ] || printf '%s\n' "$device"
    done
}

# Says so if libvirt's domain would write to a disk of a managed VM other than $1. It needs no agent, as unmanaged domains need none.
taken_disk() {
    [ "$driver" = libvirt ] || return 0
    written_disks | while IFS= read -r disk; do names_of "$disk"; done | while IFS= read -r name; do
        grep -rlxF -e "$name" "$list/$driver" | while IFS= read -r file; do
            read -r user < "$file"
            [ "$user" = "$1" ] || printf '%s\n' "$name is a disk of $user, which ActorHa manages: first run actorha vm release $user"
        done
    done | sed -n 1p
}

# Whether the host has just booted, and its agent has not confirmed the list since: what came to the cluster meanwhile is not on it.
is_early() {
    [ -e "$permits/trusted" ] && return 1
    read -r up _ < "$uptime" || return 1
    [ "${up%%.*}" -lt 600 ] || return 1
    (umask 077 && mkdir -p "$permits/later")
}

# In the background, as soon as the list can be trusted. Where no agent comes, it counts as it is. Whoever calls this redirects nothing:
# the shell would keep the hypervisor's end open, and that would wait for it.
start_later() {
    mkdir "$permits/later/$uuid" 2> /dev/null || return
    (
        trap '' HUP
        while [ ! -e "$permits/trusted" ] && [ "$patience" -gt 0 ]; do
            sleep 1
            patience=$((patience - 1))
        done
        touch "$permits/trusted"
        rmdir "$permits/later/$uuid"
        find_entry "$1"
        # By its UUID: a name may look like an option, or like another VM's UUID.
        [ -n "$entry" ] || virsh -c qemu:///system start "$uuid"
        # This unit starts VMs after a boot as well. Where our refusal made it fail, it would shut none down with the host.
        systemctl is-failed -q libvirt-guests && systemctl start libvirt-guests
    ) < /dev/null > /dev/null 2>&1 &
}

# Nobody can judge this start yet, and the hypervisor must not wait for the agent, which comes up after it.
put_off() {
    later=
    case $phase in
        # One that libvirt keeps no definition of cannot be started later.
        prepare) [ -e "$libvirt_etc/qemu/$1.xml" ] && later=yes ;;
        # Later, a VM that was saved to any other file would boot instead.
        restore) [ -e "$libvirt_lib/qemu/save/$1.save" ] && later=yes ;;
        # Proxmox VE starts a VM where its configuration lies, and that is on one host.
        pre-start) [ -n "$PVE_MIGRATED_FROM" ] || pass "$@" ;;
    esac
    why='so soon after the boot ActorHa does not know yet whether this VM is one of its own'
    [ -n "$later" ] || refuse "$why: try again in a minute"
    [ -n "$uuid" ] && command -v virsh > /dev/null || pass "$@"
    start_later "$1"
    refuse "$why; if it is not, it starts by itself within two minutes"
}

# What a start carries: the epoch of ActorHa's order.
epoch='' uuid='' xml='' purpose=start
case $driver/$phase in
    libvirt/prepare | libvirt/migrate | libvirt/restore)
        xml=$(cat)
        # Two words at most come out of it, of letters that mean nothing to a shell.
        for word in $(printf '%s\n' "$xml" | sed -n \
            -e 's,^  <uuid>\([0-9a-f-]*\)</uuid>$,uuid=\1,p' \
            -e "s,^.*<entry name='opt/actorha/epoch'>\([0-9]*\)</entry>.*\$,epoch=\1,p"); do
            case $word in
                uuid=*) uuid=${uuid:-${word#uuid=}} ;;
                epoch=*) epoch=${word#epoch=} ;;
            esac
        done
        ;;
    proxmox/pre-start)
        epoch=$ACTORHA_EPOCH
        [ -z "$PVE_MIGRATED_FROM" ] || purpose=migrate
        ;;
    proxmox/pre-stop)
        # It cannot refuse. The agent learns from it who has stopped the VM, also if it is not running now.
        [ -n "$list" ] && [ -z "$ACTORHA_VM" ] && [ -f "$list/$driver/$1" ] && tasks 2> /dev/null | note "$1.stop" 2> /dev/null
        pass "$@"
        ;;
    *) pass "$@" ;;
esac

[ -n "$list" ] || pass "$@"
find_entry "$1"
[ -n "$entry" ] || [ -n "$(taken_disk '' 2> /dev/null)" ] || is_early 2> /dev/null || pass "$@"

# libvirt says what a start is for in a call of its own, a moment before "prepare".
if [ "$driver/$phase" = libvirt/prepare ] && [ -f "$permits/$driver/$1.next" ]; then
    read -r next since < "$permits/$driver/$1.next"
    # An offline migration announces itself in the same way, but only writes the definition.
    [ "$next" = migrate ] && [ -n "$(find "$libvirt_etc/qemu/$1.xml" -newer "$permits/$driver/$1.next" 2> /dev/null)" ] && next=start
    rm -f "$permits/$driver/$1.next"
    [ $(($(date +%s) - ${since:-0})) -gt 10 ] || purpose=$next
fi

# Maintenance: until a moment, or until somebody ends it. In memory, as the permits: neither outlives a boot.
if [ -f "$permits/all" ]; then
    until=
    read -r until < "$permits/all"
    [ "$until" = open ] && pass "$@"
    [ "$(date +%s)" -lt "$until" ] 2> /dev/null && pass "$@"
fi

permit=
[ -f "$permits/$driver/$1" ] && read -r permit < "$permits/$driver/$1"
[ -n "$epoch" ] && [ "$epoch" = "$permit" ] && pass "$@"
# ActorHa's own qm start, whose order was withdrawn while it hung. The agent would take it for a person's.
[ "$driver" = proxmox ] && [ -n "$epoch" ] && refuse 'ActorHa has cancelled this start'

vm='' here=''
[ -z "$entry" ] || { read -r vm; read -r _; read -r here; } < "$entry"
taken=$(taken_disk "$vm" 2> /dev/null)
[ -z "$taken" ] || refuse "$taken"
[ -n "$entry" ] || put_off "$@"
case $vm in
    '' | *[!a-z0-9-]*) refuse 'ActorHa runs this VM: actorha vm start VM' ;;
esac
if [ "$phase" != migrate ] && [ "$purpose" != migrate ] && is_autostart "$1" 2> /dev/null; then
    refuse "ActorHa starts $vm by itself, where it belongs; if it was stopped: actorha vm start $vm"
fi
# The agent marks each run of a domain. Memory from an earlier run does not fit the disks any more.
if [ "$phase" = restore ] && [ -f "$permits/$driver/$1.run" ]; then
    read -r last < "$permits/$driver/$1.run"
    saved=$(printf '%s\n' "$xml" | sed -n 's,^ *<actorha:run .*id="\([0-9a-f]*\)".*$,\1,p')
    [ "${saved:-$last}" = "$last" ] ||
        refuse "$vm has run since its memory was saved, so restoring it would corrupt its disks: start it without the saved memory"
fi
case $phase in
    migrate | restore)
        echo "$phase $(date +%s)" | note "$1.next" || refuse "ActorHa cannot write to $permits: $vm is not started"
        pass "$@"
        ;;
esac
request "$@"
