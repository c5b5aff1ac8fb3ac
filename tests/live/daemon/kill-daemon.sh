#!/bin/bash
# Kill the real daemon at each of its journal writes, from its start through a whole failover
# and failback, start it again, and see that exactly one node serves in the end, that epochs
# only rise and that the history has no gap. With BATON_TEST_LONG=1 again and again, 1000 times.
#
# kill_at_write.c does it at the N-th fsync or fdatasync, for N = 1, 2, … until a run gets through.
# Needs no root and no network.
#
#   kill-daemon.sh BUILD_DIRECTORY [STEP [KILLS]]    every STEP-th write only, default 1; at least
#                                                    KILLS times, default once through
set -u -o pipefail

build=$(cd "$1" && pwd) || exit 2
step=${2:-1} wanted=${3:-1}

# Four daemons at a time, each with files of its own, and with fewer probes.
if [ -n "${BATON_TEST_LONG:-}" ] && [ $# -eq 1 ]; then
    printf '%s\n' 250 250 250 250 | every=0.2 xargs -P 4 -n 1 "$0" "$build" 1 |
        awk '{ print; kills += $2 } END { print "killed " kills " times in all"; exit kills < 1000 }'
    exit
fi
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

# shellcheck disable=SC2317 # called by wait_for
up_or_gone() {
    gone || [ -S "$work/control.sock" ]
}

# shellcheck disable=SC2317
gone_or_on() {
    gone || owner_is "$1"
}

# shellcheck disable=SC2317
fit_again() {
    gone || ask status --json | jq -e '.groups[0].nodes[0].healthy == "yes"' >/dev/null
}

# shellcheck disable=SC2317
one_serves() {
    owner_is server01 || owner_is server02
}

# Kills at write N, of a failover and then of a failback; false where it got through.
kill_at() { # N
    local n=$1 end=server02
    rm -rf "$work/state" "$work/control.sock"
    fresh_nodes
    start_daemon first.log env LD_PRELOAD="$build/tests/live/libkill_at_write.so" KILL_AT_WRITE="$n"
    wait_for 20 up_or_gone || fail "kill at write $n: neither up nor killed"
    wait_for 20 gone_or_on server01 || fail "kill at write $n: neither killed nor adopted"
    rm -f "$work/nodes/server01.ok"
    wait_for 20 gone_or_on server02 || fail "kill at write $n: neither killed nor moved"
    if ! gone; then
        touch "$work/nodes/server01.ok"
        wait_for 20 fit_again || fail "kill at write $n: server01 is not healthy again"
        ask failback files --reason "back again" >/dev/null
        wait_for 20 gone_or_on server01 || fail "kill at write $n: neither killed nor moved back"
        end=either
    fi
    [ "$(serving)" -le 1 ] || fail "kill at write $n: two nodes serve"
    gone || return 1
    start_daemon second.log
    if [ $end = either ]; then
        wait_for 20 one_serves || fail "kill at write $n: none serves alone after the restart"
    else
        wait_for 20 owner_is server02 || fail "kill at write $n: server02 does not serve after the restart"
    fi
}

n=0 kills=0 writes=0
while :; do
    n=$((n + step))
    if kill_at $n; then
        kills=$((kills + 1))
        check_history
    else
        writes=$n n=0 # that one may still come, and kill it
    fi
    stop_daemon
    [ $writes -eq 0 ] || [ $kills -lt "$wanted" ] || break
    [ $n -lt 500 ] || fail "it never gets through"
done
[ $writes -gt 5 ] || fail "only $((writes - 1)) writes were seen: was $build/tests/live/libkill_at_write.so loaded?"
echo "killed $kills times, at each of $((writes - 1)) journal writes, and one node served in the end"
