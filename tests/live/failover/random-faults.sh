#!/bin/bash
# random-faults.sh BUILD SERVICE [LEVEL]: injects random faults in sequence into a group with a fence, for
# BATON_TEST_SECONDS (600). After each fault the client must be able to write again without operator action. The lab
# checks that no acknowledged record is lost and that two servers never write at once.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter "${3:-systemd}" "$@"
budget=${BATON_TEST_SECONDS:-600} seed=${BATON_SEED:-$RANDOM} patience=120
faults=(move kill_service stop_unit kill_during_move lose_address power_cut reboot cut_controller isolate kill_batond)
# A guest can't start five processes of PostgreSQL a second.
# shellcheck disable=SC2034  # for the lab
[ "$LAB_LEVEL" != kernel ] || faults+=(cut_share cut_share) patience=400 KERNEL_NFS_LEASE_S=15 LAB_CLIENT_EVERY_MS=900
echo "to repeat: BATON_SEED=$seed BATON_TEST_SECONDS=$budget $0 $1 $2 $LAB_LEVEL"

# persist SERVER SECONDS: keeps a fault in place for SECONDS. On the active node the fault lasts four times as long, so
# that about half of the faults end in a fence, but only until the other node serves.
persist() {
    [ "$1" = "$active" ] || { sleep "$2" && return; }
    wait_for $(($2 * 4)) lab_served_by "server0[^${1#server0}]" || :
}

# Each fault function takes a server and a number of seconds. A fault whose injection fails is not counted.
move() { lab_baton failover --wait; }
kill_service() { lab_kill_service "$1"; }
stop_unit() { lab_on "$1" sh -c "systemctl is-active ${SERVICE_UNITS[0]} && systemctl stop ${SERVICE_UNITS[0]}"; }
kill_during_move() { lab_baton failover && sleep "0.$2" && wait_for 2 lab_kill_service "$1"; }
lose_address() { lab_on "$1" ip address del "$LAB_FLOATING/24" dev $LAB_INTERFACE; }
power_cut() { lab_power_off "$1" && persist "$@"; }
reboot() { lab_reboot "$1"; }
cut_controller() { lab_cut "$1" controller && persist "$@" && lab_reconnect; }
isolate() { lab_cut "$1" && persist "$@" && lab_reconnect; }
cut_share() { lab_cut "$1" files && persist "$1" $(($2 * 3)) && lab_reconnect; }
kill_batond() { lab_baton failover; sleep "0.$2"; lab_stop_batond KILL; lab_start_batond || lab_broken "batond does not start"; }

# Baton may fence a server while it boots, so nothing waits for a boot.
ensure_on() { lab_is_on "$1" || lab_power_on "$1"; }
# A fenced server stays off until the other one serves.
has_recovered() { # RECORDS: the number of acknowledged records when the fault ended
    { lab_client_writes || ! lab_status '.move != null'; } && lab_each ensure_on &&
        [ "$(count_records)" -ge $(($1 + 5)) ] && lab_each level_has_booted && lab_has_standbys "$(lab_address_owner)"
}
count_records() { wc -l <"$LAB_DIR/evidence/acknowledged"; }

lab_up "$2"
[ "$LAB_LEVEL" = kernel ] || LAB_QUICK+=(every=1 share_every=5)
# If PostgreSQL is killed while it starts, systemd may wait for its PID file for ever: Debian's unit has no timeout.
# Baton would give that start five minutes.
lab_guard "${LAB_QUICK[@]}" settle=1 restarts=1 restarts_within=20 fence=hook deadline=$((patience / 2))
RANDOM=$seed began=$SECONDS caused=0 bag=()
for ((try = 0; SECONDS < budget || (caused == 0 && try < 5); try++)); do
    # Every kind of fault occurs once before any repeats. Three of four faults hit the active node.
    [ ${#bag[@]} -gt 0 ] || bag=("${faults[@]}")
    index=$((RANDOM % ${#bag[@]})) seconds=$((1 + RANDOM % 9)) victim=${LAB_SERVERS[RANDOM % 2]}
    fault=${bag[index]} bag=("${bag[@]:0:index}" "${bag[@]:index+1}")
    active=$(lab_address_owner)
    [ $((RANDOM % 2)) = 0 ] || victim=$active
    echo "$SECONDS s: fault $((caused + 1)): $fault $victim $seconds"
    "$fault" "$victim" $seconds >>"$LAB_DIR/faults.log" 2>&1 && ((++caused)) || echo "    does not count"
    require "all is well after $fault" wait_for $patience has_recovered "$(count_records)"
done
check "most faults were caused" test $try -lt $((2 * caused + 5))
echo "$caused faults in $((SECONDS - began)) s, $("$LAB_HERE/judge" moves "$LAB_DIR/evidence" | wc -l) moves," \
    "$(count_records) records acknowledged"
