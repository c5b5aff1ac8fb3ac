#!/bin/bash
# Suspends a real batond, and steps its clock. batond must detect the suspension, discard its stale observations, move
# nothing, and soon be stable again.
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
all_healthy() {
    run_baton status --json | jq -e '[.groups[0].nodes[].healthy] | all(. == "yes")' >/dev/null
}

moves() {
    run_baton history --json --limit 5000 | jq '(if type == "array" then . else .rows end)
        | map(select(.kind == "move-begin" or .kind == "grant")) | length'
}

stand_still() { # SECONDS
    kill -STOP "$daemon"
    sleep "$1" # the suspension
    kill -CONT "$daemon"
}

fresh_nodes
export BATON_STEP_CLOCK=$work/clock
start_daemon first.log env LD_PRELOAD="$build/tests/live/libstep_clock.so"
wait_for owner_is server01 || fail "server01 is not adopted"
wait_for all_healthy || fail "not all are healthy"
before=$(moves)

stand_still 3
wait_for logged 'event=stale .*was suspended' || fail "batond did not detect the suspension"
wait_for all_healthy || fail "not steady again"
owner_is server01 || fail "server01 no longer owns the group"
[ "$(moves)" = "$before" ] || fail "something was moved"
ok "a suspension of 3 s was detected, all nodes were checked again, and nothing moved"

probes() { # prints the total number of probe runs
    run_baton check --format prometheus | awk '/^baton_probe_observations_total/ { n += $2 } END { print n + 0 }'
}

# shellcheck disable=SC2317
has_probed_more() { # SINCE
    [ "$(probes)" -ge $(($1 + 40)) ]
}

for ns in 3600000000000 -7200000000000; do
    since=$(probes)
    echo $ns >"$work/clock.new" && mv "$work/clock.new" "$work/clock"
    wait_for has_probed_more "$since" || fail "no probe is made any more"
    all_healthy || fail "not all are healthy"
    owner_is server01 || fail "server01 no longer owns the group"
    [ "$(moves)" = "$before" ] || fail "something was moved"
    ok "the clock was stepped by $((ns / 1000000000)) s, and nothing moved during the next 40 probes"
done

rm -f "$work/nodes/server01.ok"
wait_for owner_is server02 || fail "no failover after all that"
ok "a failover still works"
echo "$passed passed, 0 failed"
