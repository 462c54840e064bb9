# shellcheck shell=bash
# The watchdog steps of ops/stock-lab.
# shellcheck disable=SC2016,SC2154 # Scripts in single quotes are expanded in the machine. machines.sh sets lab, hosts and chip.

# All times are those of the lab's clocks.
timeout_s=10
feed_for_s=15
# For the chip's rounding, and for the answer of the command that causes the fault.
slack_ms=1000
timer=/sys/class/watchdog/watchdog0

now_ms() { LD_PRELOAD=$image/root/$slow_clock date +%s%3N; }

# event_after HOST EVENT MS: prints the time of the first such event of its QEMU after that time, or fails.
event_after() {
  sed -nE "/\"event\": \"$2\"/s/.*\"seconds\": ([0-9]+), \"microseconds\": ([0-9]+).*/\1 \2/p" "$lab/$1/qmp.out" |
    awk -v after="$3" '{ ms = $1 * 1000 + $2 / 1000 } ms > after && !found++ { printf "%.0f\n", ms } END { exit !found }'
}

# await_reset HOST MS
await_reset() {
  await "the reset of $1" event_after "$1" RESET "$2"
  hang_up "$1"
}

reboot_host() {
  local began
  began=$(now_ms)
  # The connection may end before the command does.
  on "$1" 'systemctl reboot' || true
  await_reset "$1" "$began"
  await_boot "$1"
}

set_up_watchdog() {
  local code=0
  on "$1" "actorha watchdog setup --driver ${chip[$1]} --yes" || code=$?
  # Exit code 4 asks for a reboot. Otherwise the drill causes the first one.
  if [ $code = 4 ]; then reboot_host "$1"; else return $code; fi
}

# A BMC would cut the power before the timer runs out, so the hosts are left with their watchdogs alone.
play_watchdogs() {
  local keys="fencing = [], watchdog { timeout = ${timeout_s}s, feed-for = ${feed_for_s}s, takeover-within = 5m }"
  each "${hosts[*]}" set_up_watchdog
  await "the configuration" on pve1 "actorha config show >site.conf
    echo 'cluster.hosts { pve1 { $keys }, pve2 { $keys } }' >>site.conf
    actorha config apply site.conf --yes"
  await_hosts
}

play_drills() {
  local host
  for host in "${hosts[@]}"; do
    await_hosts
    on witness "actorha standby on $host"
    await "$host to be empty" shows status "^$host +host .* 0/2G"
    # A drill has no result if the host is back within suspect-after. A real host spends longer than that in its firmware.
    on "$host" 'echo set timeout=10 >/boot/grub/custom.cfg; sync'
    on witness "actorha fence drill $host --watchdog --yes; actorha standby off $host"
    hang_up "$host"
    on "$host" 'rm /boot/grub/custom.cfg'
    on "$host" "grep -qx 1 $timer/nowayout; grep -qx 0 /sys/module/watchdog/parameters/stop_on_reboot"
  done
  await_hosts
}

# arm HOST: with only a watchdog, a guest is protected once its host has recorded that it is armed.
arm() {
  place "${guest_of[$1]}" "$1"
  await "the timer of $1" on "$1" "grep -x active $timer/state; test \$(cat $timer/timeout) -le $timeout_s"
  on "$1" 'ls -l /proc/1/fd | grep -q /dev/watchdog0'
}

# A new agent would rightly feed the timer again.
forbid_restart() {
  on "$1" 'mkdir -p /run/systemd/system/actorha-agent.service.d
    printf "[Service]\nRestart=no\n" >/run/systemd/system/actorha-agent.service.d/once.conf
    systemctl daemon-reload'
}

# time_reset HOST FAULT
time_reset() {
  local agent began took allowed=$((timeout_s * 1000))
  agent=$(run_on "$1" systemctl show --value -p MainPID actorha-agent </dev/null)
  if [ "$2" = cut-off ]; then
    cut_off "$1"
    allowed=$((allowed + feed_for_s * 1000))
  else
    on "$1" "kill -STOP $agent"
  fi
  began=$(now_ms)
  # The kill comes well after the last feeding, so that a feeding by the kernel would show.
  [ "$2" != killed ] || on "$1" "sleep 4; kill -KILL $agent"
  await_reset "$1" "$began"
  took=$(($(event_after "$1" WATCHDOG "$began") - began))
  step "${chip[$1]}, agent $2: reset after $took ms, $allowed allowed for"
  [ $took -le $((allowed + slack_ms)) ] || fail "that is too late"
  [ $took -ge $((allowed * 2 / 3)) ] || fail "that is too early"
  [ "$2" != cut-off ] || mend "$1"
  await_boot "$1"
}

# Both hosts fail at the same time, which saves three boots.
play_resets() {
  local fault host
  for fault in stopped killed cut-off; do
    for host in "${hosts[@]}"; do arm "$host"; done
    [ $fault != killed ] || each "${hosts[*]}" forbid_restart
    each "${hosts[*]}" time_reset $fault
  done
}

# Without a guest pve1 is not armed, so it can be cut off. Its timer cannot be stopped, and the agent goes on feeding it.
play_purge() {
  arm pve1
  place mail pve2
  place wiki pve2
  await "the longest timeout" on pve1 "test \$(cat $timer/timeout) -ge 300"
  cut_off pve1
  # Without its NFS server, its shutdown would wait for the unmount.
  in_lab nft 'insert rule bridge pve1 forward iifname storage accept; insert rule bridge pve1 forward oifname storage accept'
  await "the refusal" on pve1 'actorha member remove pve1 --force --yes 2>&1 | tee refusal | grep "is running and cannot be stopped"'
  on pve1 'cat refusal; systemctl is-active -q actorha-agent'
  reboot_host pve1
  on pve1 'systemctl start actorha-agent
    actorha member remove pve1 --force --yes
    dpkg --purge actorha
    test -z "$(grep stop_on_reboot /boot/grub/grub.cfg)"
    lsinitramfs /initrd.img >files
    test -z "$(grep actorha files)"'
}
