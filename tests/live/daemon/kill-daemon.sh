#!/bin/bash
# Kills a real batond at each of its journal writes, from startup through a failover and a failback, and restarts it.
# Exactly one node must run the service afterwards, epochs must only increase, and the history must have no gap.
#
# kill_at_write.c kills at the N-th fsync or fdatasync, for N = 1, 2, … until a run completes. Needs no root or network.
set -u -o pipefail

build=$(cd "$1" && pwd) || exit 2

# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

# shellcheck disable=SC2317 # called by wait_for
start_settled() {
    gone || [ -S "$work/control.sock" ]
}

# shellcheck disable=SC2317
move_settled() {
    gone || owner_is "$1"
}

# shellcheck disable=SC2317
is_healthy_again() {
    gone || run_baton status --json | jq -e '.groups[0].nodes[0].healthy == "yes"' >/dev/null
}

# shellcheck disable=SC2317
one_serves() {
    owner_is server01 || owner_is server02
}

# Kills batond at write N of a failover and a failback. False if both finished before write N.
kill_at() { # N
    local n=$1 end=server02
    rm -rf "$work/state" "$work/control.sock"
    fresh_nodes
    start_daemon first.log env LD_PRELOAD="$build/tests/live/libkill_at_write.so" KILL_AT_WRITE="$n"
    wait_for start_settled || fail "kill at write $n: neither up nor killed"
    wait_for move_settled server01 || fail "kill at write $n: neither killed nor adopted"
    rm -f "$work/nodes/server01.ok"
    wait_for move_settled server02 || fail "kill at write $n: neither killed nor moved"
    if ! gone; then
        touch "$work/nodes/server01.ok"
        wait_for is_healthy_again || fail "kill at write $n: server01 is not healthy again"
        run_baton failback files --reason "back again" >/dev/null
        wait_for move_settled server01 || fail "kill at write $n: neither killed nor moved back"
        end=either
    fi
    [ "$(count_running)" -le 1 ] || fail "kill at write $n: two nodes serve"
    gone || return 1
    start_daemon second.log
    if [ $end = either ]; then
        wait_for one_serves || fail "kill at write $n: none serves alone after the restart"
    else
        wait_for owner_is server02 || fail "kill at write $n: server02 does not serve after the restart"
    fi
}

n=1
while kill_at $n; do
    check_history
    stop_daemon
    [ $((++n)) -lt 500 ] || fail "no run completes within 500 writes"
done
stop_daemon # write N may still occur and kill this daemon
[ $n -gt 5 ] || fail "only $((n - 1)) writes were seen: was $build/tests/live/libkill_at_write.so loaded?"
echo "killed at each of $((n - 1)) journal writes, and one node served in the end"
