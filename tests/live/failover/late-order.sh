#!/bin/bash
# An operation arrives long after another server has been started, as when TCP retransmits a lost packet: the remote
# shell on server02 that should add the floating address is frozen, and resumes when server01 has the address again. The
# test is then repeated as on a suspended virtual machine, whose uptime counter stopped too.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
# Periodic checks are rare, so that the operation is nearly always the first request that a frozen shell receives.
lab_guard "${LAB_QUICK[@]}" every=5 share_every=30 rise=1 deadline=3 start_attempts=1

listeners() { # prints the PIDs of Baton's remote shells on server02
    local pid
    for pid in $(ip netns pids server02); do
        ! grep -qsa '^sh.-s.baton-node' "/proc/$pid/cmdline" || echo "$pid"
    done
}
has_listeners() { [ -n "$(listeners)" ]; }
are_all_idle() { ! ps -o stat= -p "${frozen[*]}" | grep -v '^[SZ]'; }
times_on_server02() { grep -c "server02 $LAB_FLOATING up" "$LAB_DIR/evidence/presence"; }

# A busy machine can miss a status check, and Baton then refuses or cancels a move.
is_moved_to_server02() {
    lab_is_active server02 || lab_baton failover mail --to server02 --wait
    lab_is_active server02
}

# The operation is the start of a stopped group, because a move sends other requests to its target first.
# False if a periodic check has reached the frozen shell first, or if Baton has tried server02 again.
start_gets_stuck() {
    local output
    require "server02 is active" wait_for 60 is_moved_to_server02
    require "the service stops" lab_baton stop mail
    require "a remote shell on server02 waits for operations" wait_for 60 has_listeners
    before=$(times_on_server02)
    mapfile -t frozen < <(listeners)
    kill -STOP "${frozen[@]}"
    output=$(lab_baton start mail 2>&1)
    if [[ $output == *"failed on server02: timed out"*"runs on server01"* ]]; then
        return 0
    fi
    kill -CONT "${frozen[@]}"
    return 1
}

arrives_late() { # WHEN
    local tries=0
    until start_gets_stuck; do
        [ $((tries += 1)) -lt 10 ] || require "an operation waits in a frozen shell$1" false
    done
    require "server01 serves again$1" wait_for 60 lab_is_active server01
    kill -CONT "${frozen[@]}"
    check "the sessions have read their requests$1" wait_for 10 are_all_idle
    check "server02 never had the address$1" test "$(times_on_server02)" = "$before"
}

arrives_late ''
require "server02 is a standby again" wait_for 60 lab_has_standbys server01
lab_on server02 sh -c 'cat /proc/uptime >/run/uptime && mount --bind /run/uptime /proc/uptime' || exit 2
arrives_late ' after a suspension'
