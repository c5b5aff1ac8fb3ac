#!/bin/bash
# A real daemon that stood still, and one whose clock is set: it notices, believes nothing of what
# it knew before, moves nothing on it, and is steady again soon.
#
#   stands-still.sh BUILD_DIRECTORY
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

passed=0
ok() {
    passed=$((passed + 1))
    echo "ok: $*"
}

# shellcheck disable=SC2317 # called by wait_for
logged() {
    grep -q "$1" "$work/first.log"
}

# shellcheck disable=SC2317
all_fit() {
    ask status --json | jq -e '[.groups[0].nodes[].healthy] | all(. == "yes")' >/dev/null
}

moves() {
    ask history --json --limit 5000 | jq '(if type == "array" then . else .rows end)
        | map(select(.kind == "plan-begin" or .kind == "grant")) | length'
}

stand_still() { # SECONDS
    kill -STOP "$daemon"
    sleep "$1" # this is the stall itself
    kill -CONT "$daemon"
}

fresh_nodes
export BATON_STEP_CLOCK=$work/clock
start_daemon first.log env LD_PRELOAD="$build/tests/live/libstep_clock.so"
wait_for 20 owner_is server01 || fail "server01 is not adopted"
wait_for 20 all_fit || fail "not all are healthy"
before=$(moves)

stand_still 3
wait_for 20 logged 'event=stale .*stood still' || fail "nobody noticed that it stood still"
wait_for 20 all_fit || fail "not steady again"
owner_is server01 || fail "server01 holds it no more"
[ "$(moves)" = "$before" ] || fail "something was moved"
ok "it stood still for 3 s: noticed, all asked anew, nothing moved"

probes() { # made until now
    ask metrics | awk '/^baton_probe_observations_total/ { n += $2 } END { print n + 0 }'
}

# shellcheck disable=SC2317
looked_around() { # SINCE
    [ "$(probes)" -ge $(($1 + 40)) ]
}

for ns in 3600000000000 -7200000000000; do
    since=$(probes)
    echo $ns >"$work/clock.new" && mv "$work/clock.new" "$work/clock"
    wait_for 20 looked_around "$since" || fail "no probe is made any more"
    all_fit || fail "not all are healthy"
    owner_is server01 || fail "server01 holds it no more"
    [ "$(moves)" = "$before" ] || fail "something was moved"
    ok "its clock was set by $((ns / 1000000000)) s: nothing moved, 40 probes later"
done

rm -f "$work/nodes/server01.ok"
wait_for 20 owner_is server02 || fail "no failover after all that"
ok "and a server that fails is failed over from"
echo "$passed passed, 0 failed"
