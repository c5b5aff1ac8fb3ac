#!/bin/bash
# An operation arrives long after another server has been started, as when TCP retransmits a lost packet: the remote
# shell on server02 that should add the floating address is frozen, and resumes when server01 has the address again. The
# test is then repeated as on a suspended virtual machine, whose uptime counter stopped too.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
lab_guard "${LAB_QUICK[@]}" deadline=1.5 status_deadline=1 start_attempts=1

listeners() { # prints the PIDs of Baton's remote shells on server02
    local pid
    for pid in $(ip netns pids server02); do
        ! grep -qsa '^sh.-s.baton-node' "/proc/$pid/cmdline" || echo "$pid"
    done
}
are_all_idle() { ! ps -o stat= -p "${frozen[*]}" | grep -v '^[SZ]'; }
times_on_server02() { grep -c "server02 $LAB_FLOATING up" "$LAB_DIR/evidence/presence"; }

# False if the frozen shell received another request first, so that a new shell ran the operation.
move_gets_stuck() {
    mapfile -t frozen < <(listeners)
    require "a remote shell on server02 waits for operations" kill -STOP "${frozen[@]}"
    before=$(times_on_server02)
    lab_baton failover mail --to server02 --wait >/dev/null 2>&1 || return 0
    kill -CONT "${frozen[@]}"
    lab_baton failover mail --to server01 --wait >/dev/null 2>&1
    wait_for 60 lab_all_well server01
    return 1
}

arrives_late() { # WHEN
    local tries=0
    until move_gets_stuck || [ $((tries += 1)) -gt 9 ]; do :; done
    require "server01 serves again$1" wait_for 60 lab_is_active server01
    kill -CONT "${frozen[@]}"
    check "the sessions have read their requests$1" wait_for 10 are_all_idle
    check "server02 never had the address$1" test "$(times_on_server02)" = "$before"
}

arrives_late ''
require "server02 is ready again" wait_for 60 lab_all_well server01
lab_on server02 sh -c 'cat /proc/uptime >/run/uptime && mount --bind /run/uptime /proc/uptime' || exit 2
arrives_late ' after a suspension'
