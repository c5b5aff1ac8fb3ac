#!/bin/bash
# Kills batond at its N-th write to the journal, or the guardian at its N-th message, during a move from server01 to
# server02 and back. N rises in steps of 8 until the process survives both moves. BATON_SEED shifts the steps.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" etcd strace
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
peers_use_login
peers_lease 5000
lab_up records
for host in server01 server02; do
    lab_write $host /opt/kill_at_write.so <"$LAB_BUILD/tests/live/libkill_at_write.so"
    printf '[Service]\nEnvironmentFile=-/run/kill-at\nExecStopPost=+/bin/rm -f /run/kill-at\n' |
        lab_write $host /etc/systemd/system/batond.service.d/kill.conf
done
peers_guard "${LAB_QUICK[@]}" every=0.5 fall=2 settle=1 start_attempts=1
step=8 second=$((9 - ${BATON_SEED:-0} % 8))

# The writes of batond's start count, too.
arm_batond() { # SERVER N
    peers_kill "$1" batond
    lab_on "$1" sh -c "printf '%s\n' LD_PRELOAD=/opt/kill_at_write.so KILL_AT_WRITE=$2 >/run/kill-at; systemctl start batond"
}
batond_survived() { lab_on "$1" test -e /run/kill-at && peers_restart "$1"; }

# strace ends with the process that it traces.
arm_guardian() { # SERVER N
    lab_on "$1" sh -c "systemd-run --quiet --collect --unit=strace strace -qq -o /dev/null -e trace=recvfrom \
        -e inject=recvfrom:signal=KILL:when=$2 -p \$(systemctl show -P MainPID baton-guardian)"
}
guardian_survived() { lab_on "$1" systemctl --quiet is-active strace && lab_on "$1" systemctl stop strace; }

is_steady() {
    peers_await 0 ".active_node == \"$(lab_address_owner)\" and .blocked == null and .move == null
        and any(.nodes[]; .owns_group and .state == \"Active\") and all(.nodes[]; .healthy == \"yes\")"
}
await_steady() { require "$victim, N = $n: all agree on one active node $1" wait_for 60 is_steady; }
move_to() { LAB_BATON_SECONDS=20 peers_move server03 "$1" >/dev/null 2>&1; } # the move may fail

for victim in {batond,guardian}' on '{server01,server02}; do
    read -r program _ host <<<"$victim"
    for ((n = 1; n < 500; n = n == 1 ? second : n + step)); do
        "arm_$program" "$host" $n >/dev/null 2>&1
        await_steady "before the move"
        move_to server02
        ! lab_has_address server02 || move_to server01
        await_steady "after the moves"
        lab_has_address server01 || { move_to server01; await_steady "after the move back"; }
        ! "${program}_survived" "$host" || break
    done
    echo "$victim was killed $(((n - second) / step + 1)) times"
    check "$victim was killed, and survived in the end" test $n -gt 1 -a $n -lt 500
done
await_steady "in the end"
check "the client is served" lab_await_answer 15
check "epochs only increased, and each was granted to one node" lab_epochs_rise
