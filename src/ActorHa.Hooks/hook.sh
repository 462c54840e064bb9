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

# In the background: the hypervisor waits for our answer, and holds the VM's lock meanwhile.
pass_on() {
    (
        trap '' HUP
        # Once at a time for each VM, however often somebody presses the button.
        command -v flock && { flock -n 9 || exit; }
        export ACTORHA_SOCKET="$socket" USER="$driver" SUDO_USER=
        # An agent that is just being restarted answers soon.
        for try in 1 2 3 4 5 6; do
            actorha --timeout 10s vm start "$vm"
            [ $? -eq 3 ] || exit
            sleep "$pause"
        done
    ) 9< "$entry" < /dev/null > /dev/null 2>&1 &
}

# qm kills its task's process group when the task ends. The job has left that group before we answer.
pass_on_detached() {
    if [ "$driver" = proxmox ] && command -v setsid > /dev/null; then
        setsid sh "$0" "$1" actorha-pass-on < /dev/null > /dev/null 2>&1
    else
        pass_on
    fi
}

# Whether the hypervisor does it of its own accord, after a boot or for a backup of a VM that stands still. That is nobody's wish to have
# it running: passed on, it would end an operator's stop.
is_by_itself() {
    if [ "$driver" = libvirt ]; then
        [ -e "$libvirt_etc/qemu/autostart/$1.xml" ] || return 1
        [ -n "$(find "$libvirt_run/qemu/autostarted" -mmin -5 2> /dev/null)" ]
        return
    fi
    pid=$PPID
    for up in 1 2 3 4 5 6; do
        [ "${pid:-1}" -gt 1 ] || return 1
        case $(tr '\0' ' ' < "/proc/$pid/cmdline") in *:startall:* | *:vzdump:*) return 0 ;; esac
        pid=$(sed -n 's/^PPid:[^0-9]*//p' "/proc/$pid/status")
    done
    return 1
}

# One file for each VM that ActorHa manages; that it is there is enough, whatever became of its text.
find_entry() {
    entry=
    for id in "$1" "$uuid"; do
        case $id in '' | */*) continue ;; esac
        [ -f "$list/$driver/$id" ] && entry=$list/$driver/$id && break
    done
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
        # One that libvirt keeps no definition of could not be started later.
        prepare) [ -e "$libvirt_etc/qemu/$1.xml" ] || pass "$@"; later=yes ;;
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
epoch= uuid=
case $driver/$phase in
    libvirt/prepare | libvirt/migrate | libvirt/restore)
        # Two words at most come out of it, of letters that mean nothing to a shell.
        for word in $(sed -n \
            -e 's,^  <uuid>\([0-9a-f-]*\)</uuid>$,uuid=\1,p' \
            -e "s,^.*<entry name='opt/actorha/epoch'>\([0-9]*\)</entry>.*\$,epoch=\1,p"); do
            case $word in
                uuid=*) uuid=${uuid:-${word#uuid=}} ;;
                epoch=*) epoch=${word#epoch=} ;;
            esac
        done
        ;;
    proxmox/pre-start) epoch=$ACTORHA_EPOCH ;;
    proxmox/actorha-pass-on)
        find_entry "$1"
        [ -n "$entry" ] && read -r vm < "$entry" && pass_on
        exit
        ;;
    *) pass "$@" ;;
esac

[ -n "$list" ] || pass "$@"
find_entry "$1"
[ -n "$entry" ] || is_early 2> /dev/null || pass "$@"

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
[ -n "$entry" ] || put_off "$@"

vm= owner= here=
{ read -r vm; read -r owner; read -r here; } < "$entry"
case $vm in
    '' | *[!a-z0-9-]*) refuse 'ActorHa runs this VM: actorha vm start VM' ;;
esac
if [ "$phase" = migrate ] || [ -n "$PVE_MIGRATED_FROM" ]; then
    refuse "ActorHa runs $vm, and moves it: actorha vm move $vm $here"
fi
if [ -n "$owner" ] && [ "$owner" != "$here" ]; then
    refuse "ActorHa runs $vm on $owner; to have it here: actorha vm move $vm $here"
fi
if is_by_itself "$1" 2> /dev/null; then
    refuse "ActorHa starts $vm by itself, where it belongs; if it was stopped: actorha vm start $vm"
fi
pass_on_detached "$1"
refuse "ActorHa runs $vm: this start was passed on as 'actorha vm start $vm'; 'actorha status' shows what becomes of it"
