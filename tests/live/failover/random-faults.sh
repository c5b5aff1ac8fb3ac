#!/bin/bash
# random-faults.sh BUILD [SERVICE [FAULTS [SEED]]]: random faults, one after the other, with a fence. After each the
# client must write again without a person. The lab checks that nothing acknowledged is lost and two never write.
# Without SERVICE it runs PostgreSQL and mail, each with 150 faults in containers and 25 on NFS.
if [ $# -eq 1 ]; then
    status=0
    for service in postgresql mail; do
        "$0" "$1" $service 150 || status=$?
        LAB_LEVEL=kernel "$0" "$1" $service 25 || status=$?
    done
    exit $status
fi
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
count=${3:-20} seed=${4:-$RANDOM} patience=120
faults=(move kill_service stop_unit kill_during_move lose_address power_cut reboot cut_controller isolate kill_batond)
[ "$LAB_LEVEL" != kernel ] || faults+=(cut_share) patience=400
echo "to repeat: LAB_LEVEL=$LAB_LEVEL $0 $1 $2 $count $seed"

# Each fault gets a server and a number of seconds.
move() { lab_baton failover --wait; }
kill_service() { lab_kill_service "$1"; }
stop_unit() { lab_on "$1" systemctl stop "${SERVICE_UNITS[0]}"; }
kill_during_move() { lab_baton failover && sleep "0.$2" && lab_kill_service "$1"; }
lose_address() { lab_on "$1" ip address del "$LAB_FLOATING/24" dev $LAB_INTERFACE; }
power_cut() { lab_power_off "$1" && sleep "$2"; }
reboot() { lab_reboot "$1"; }
cut_controller() { lab_cut "$1" controller && sleep "$2" && lab_reconnect; }
isolate() { lab_cut "$1" && sleep "$2" && lab_reconnect; }
cut_share() { lab_cut "$1" files && sleep $(($2 * 5)) && lab_reconnect; }
kill_batond() { lab_baton failover; sleep "0.$2"; lab_stop_batond KILL; lab_start_batond; }

# Baton may fence a server while it boots, so nothing waits for a boot.
boot_if_off() { lab_is_on "$1" || lab_power_on "$1"; }
# A fenced server stays off until the other one serves.
is_well_again() {
    { lab_client_writes || ! lab_status '.plans != []'; } && lab_each boot_if_off &&
        lab_all_well "$(lab_address_owner)" && lab_client_writes
}

lab_up "$2"
lab_guard "${LAB_QUICK[@]}" every=1 restarts=1 restarts_within=20 unconfirmed=fence
RANDOM=$seed
for ((round = 1; round <= count; round++)); do
    fault=${faults[RANDOM % ${#faults[@]}]} seconds=$((1 + RANDOM % 9)) victim=${LAB_SERVERS[RANDOM % 2]}
    [ $((RANDOM % 2)) = 0 ] || victim=$(lab_address_owner)
    echo "$SECONDS s: fault $round: $fault $victim $seconds"
    "$fault" "$victim" $seconds >>"$LAB_DIR/faults.log" 2>&1
    sleep 2 # Baton must have had the time to notice.
    require "all is well after fault $round" wait_for $patience is_well_again
done
