#!/bin/bash
# self-fence-faults.sh BUILD: injects random faults with self-fencing as the only fence, for BATON_TEST_SECONDS (600).
# self-fence-faults.sh BUILD FAULT:SECONDS…: injects the given faults.
#
# After each fault the client must be able to write again without operator action. The lab checks that no acknowledged
# record is lost, and that no write from the old node arrives after the new node has started. This script checks that
# each reset had a reason.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
# shellcheck disable=SC2034  # for the lab
KERNEL_NFS_LEASE_S=15 LAB_CLIENT_EVERY_MS=400 LAB_LOGIN=root # The other tests use sudo, which takes a guest a second.
FAULTS=(power_cut kernel_panic cable cut_controller cut_share cut_both cut_both cut_both kill_watcher freeze_watcher
    exhaust_memory stall_programs kill_controller_in_wait reboot_file_server reboot_file_server_in_wait)
LEASE=20 WATCHDOG=5 WAIT=28
RECONNECT=6 # seconds from a restored link to a renewal: TCP retransmission, ssh login, and a new grant

# persist SECONDS: keeps a fault in place for SECONDS, or until the standby serves.
persist() { wait_for "$1" lab_served_by "$standby" >/dev/null || :; }
restore_link() { lab_reconnect && mended=$EPOCHREALTIME; }
log_has_new() { tail -n +"$log_line" "$LAB_DIR/controller/batond.log" | grep -- "$1"; }
isolate_active() { lab_cut "$active" controller && lab_cut "$active" files; }
await_revocation() { require "the grant is revoked" wait_for log_has_new 'is revoked'; }
await_standby() { require "$standby takes over" wait_for 300 lab_served_by "$standby"; }

# Each fault hits the active node, and takes a duration of 1 to 36 s. A takeover takes about 33 s.
power_cut() { lab_power_off "$active" && persist "$1" && lab_power_on "$active"; }
kernel_panic() { panic "$active" && wait_for lab_is_off "$active" && persist "$1" && lab_power_on "$active"; }
cable() { lab_cut "$active" && persist "$1" && restore_link; }
cut_controller() { lab_cut "$active" controller && persist "$1" && restore_link; }
cut_share() { lab_cut "$active" files && persist $(($1 * 4)) && restore_link; }
cut_both() { isolate_active && persist "$1" && restore_link; }
kill_watcher() { signal_watcher "$active" KILL && wait_for has_rebooted "$active" "$boot"; }
freeze_watcher() { signal_watcher "$active" STOP && wait_for has_rebooted "$active" "$boot"; }
reboot_file_server() { lab_power_off files && persist "$1" && lab_boot files; }
# Without swap the kernel evicts all program pages, and the node stalls until the OOM killer ends the memory hog.
exhaust_memory() {
    lab_on "$active" choom -n 1000 -- python3 -c 'hog = [b"x" * 1000000 for _ in range(1000)]' </dev/null || :
    # The lab's console may not survive the OOM killer.
    wait_for lab_on "$active" true </dev/null || { lab_power_off "$active" && lab_power_on "$active"; }
}
# A deterministic form of exhaust_memory: systemd and the watcher's shells stall while the service keeps writing.
stall_programs() {
    # shellcheck disable=SC2016  # for the server's shell
    lab_on "$active" sh -ec 'cd /sys/fs/cgroup; main=$(systemctl show --value -p MainPID "$0")
        mkdir stalled; echo 1 >stalled/cgroup.procs; echo 1 >stalled/cgroup.freeze
        kill -s STOP $(grep -vx "$main" "$0/cgroup.procs") || :' "$WATCHER" </dev/null &&
        lab_cut "$active" controller && lab_cut server01 server02 && await_standby && restore_link
}
kill_controller_in_wait() {
    isolate_active && await_revocation && persist $(($1 * WAIT / 37)) || return
    lab_stop_batond KILL 2>/dev/null
    lab_start_batond && await_standby && restore_link
}
reboot_file_server_in_wait() {
    isolate_active && await_revocation && persist $(($1 * WAIT / 37)) && lab_power_off files && lab_boot files &&
        await_standby && restore_link
}

is_before() { awk -v a="$1" -v b="$2" -v s="$3" 'BEGIN { exit !(a < b + s) }'; } # TIME TIME SECONDS_TO_ADD

# reset_had_a_reason FAULT: the active node may be reset only if its watcher is gone or its lease is not renewed. For a
# reachable node, the controller refuses renewal only after a stop has failed on that node.
reset_had_a_reason() {
    local reset
    has_rebooted "$active" "$boot" || return 0
    reset=$(awk -v host="$active" -v since="$began" '$1 > since && $2 == "off" && $3 == host { print $1; exit }' \
        "$LAB_DIR/evidence/events")
    echo "fault at $began, mended at $mended, reset at $reset"
    case $1 in
    power_cut | kernel_panic | exhaust_memory | stall_programs) ;;
    kill_watcher) is_before "$reset" "$signalled" $WATCHDOG ;;
    freeze_watcher) is_before "$reset" "$signalled" $((LEASE + WATCHDOG)) ;;
    cut_share) log_has_new "on $active: \(fail\|unknown\)" && log_has_new 'is revoked' ;;
    cable | cut_both | *_in_wait) ! is_before "$reset" "$began" $((LEASE * 3 / 5)) && is_before "$reset" "$mended" $RECONNECT ;;
    *) false ;;
    esac
}

# True if the group has recovered, and a lease last renewed before the fault can no longer expire.
has_recovered() {
    is_protected "$(lab_address_owner)" && lab_client_writes &&
        { has_rebooted "$active" "$boot" || ! is_before "$EPOCHREALTIME" "$began" $LEASE; }
}

play_round() { # FAULT SECONDS
    local active standby boot standby_boot began=$EPOCHREALTIME mended=0 signalled=0 log_line outcome=stayed
    active=$(lab_address_owner) && standby=$(other_server "$active")
    boot=$(boot_of "$active") standby_boot=$(boot_of "$standby") log_line=$(lab_log | wc -l)
    "$1" "$2" || require "the lab causes the fault $1" false # The final checks still cover the earlier rounds.
    require "all is well after $1" wait_for 400 has_recovered
    check "$active was not reset without a reason" reset_had_a_reason "$1"
    check "$standby was not reset" not has_rebooted "$standby" "$standby_boot"
    lab_served_by "$active" || outcome=moved
    ! has_rebooted "$active" "$boot" || outcome+=', booted'
    echo "$SECONDS s: round $((++played)): $1:$2 on $active: $outcome, outage $(lab_outage "$began") ms"
}

# Each kind of fault occurs once before any repeats. Full cuts go through every duration before any repeats.
play_random_rounds() {
    local seed=${BATON_SEED:-$RANDOM} bag=() moment index seconds
    echo "to repeat: BATON_SEED=$seed $0 $LAB_BUILD"
    RANDOM=$seed
    moment=$RANDOM
    while ((played == 0 || SECONDS < ${BATON_TEST_SECONDS:-600})); do
        [ ${#bag[@]} -gt 0 ] || bag=("${FAULTS[@]}")
        index=$((RANDOM % ${#bag[@]})) seconds=$RANDOM
        case ${bag[index]} in cable | cut_both) seconds=$((moment += 7)) ;; esac
        play_round "${bag[index]}" $((1 + seconds % 36))
        bag=("${bag[@]:0:index}" "${bag[@]:index+1}")
    done
}

played=0
guard_with_watcher
[ $# -gt 1 ] || play_random_rounds
for round in "${@:2}"; do play_round "${round%:*}" "${round#*:}"; done
echo "$played rounds, $(wc -l <"$LAB_DIR/evidence/acknowledged") records acknowledged"
