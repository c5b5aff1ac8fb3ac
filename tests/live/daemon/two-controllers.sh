#!/bin/bash
# Two controllers run with copies of the same state, as after a backup was restored on another machine. The fencing
# tokens on the nodes record the last grant; the controller that does not know that grant must block and change nothing.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
second='' passed=0

stop_second() {
    if [ -n "$second" ]; then
        kill -9 "$second" 2>/dev/null
        second=''
    fi
}
trap 'stop_second; clean_up' EXIT

# Only server02 has a readable fencing token, because that node is the local machine.
configure() {
    fresh_nodes
    rm -rf "$work/state" "$work/state2" "$work/marks"
    sed -i "/server02/s,<ssh/>,<local/>,; s,<group name=\"files\">,&<fencing-tokens directory=\"$work/marks\"/>," "$work/baton.xml"
    sed "s,$work/state\",$work/state2\",; s,$work/control.sock,$work/control2.sock," "$work/baton.xml" >"$work/second.xml"
    chmod go-w "$work/second.xml"
}

start_second() { # LOG
    "$build/core/programs/batond/batond" --config "$work/second.xml" 2>"$work/$1" &
    second=$!
    disown
}

run_second_baton() {
    BATON_SOCKET=$work/control2.sock "$build/tools/baton/baton" "$@" 2>/dev/null
}

second_is_blocked_by() {
    run_second_baton status --json | jq -e --arg name "$1" '.groups[0].blocked.name == $name' >/dev/null
}

second_has() { # ACTIVE_NODE
    [ "$(count_running)" = 1 ] && run_second_baton status --json | jq -e --arg node "$1" '
        .groups[0] | .active_node == $node and (.nodes[] | select(.name == $node) | .state == "Active")' >/dev/null
}

one_is_blocked() { is_blocked_by epoch || second_is_blocked_by epoch; }
one_serves() { [ "$(count_running)" = 1 ]; }

# ---- A backup from before the last move is restored next to the controller that made the move

configure
start_daemon first.log
wait_for owner_is server01 || fail "server01 is not adopted"
stop_daemon
cp -R "$work/state" "$work/state2"
start_daemon first-again.log
wait_for owner_is server01 || fail "server01 is not adopted again"
run_baton failover files --to server02 --wait >/dev/null || fail "no move"
start_second second.log
wait_for second_is_blocked_by epoch || fail "the controller with the old state is not blocked"
owner_is server02 || fail "the controller with the old state has changed the active node"
grep -q 'got epoch 2 from another controller; this one is at' "$work/second.log" ||
    fail "the log does not say why"
passed=$((passed + 1))

# ---- An operator resumes the restored controller, which makes the original controller the outdated one

run_second_baton resume files --reason "the first machine is retired" >/dev/null || fail "no resume"
wait_for second_has server02 || fail "the second controller does not adopt the running service"
wait_for is_blocked_by epoch || fail "the first controller does not detect the newer epoch"
second_has server02 || fail "the first controller has changed the active node"
passed=$((passed + 1))
stop_second
stop_daemon

# ---- Both controllers run from the same state, and both see the active node fail

configure
start_daemon first.log
wait_for owner_is server01 || fail "server01 is not adopted"
stop_daemon
cp -R "$work/state" "$work/state2"
start_daemon first-again.log
start_second second.log
wait_for owner_is server01 || fail "the first does not adopt server01"
wait_for second_has server01 || fail "the second does not adopt server01"
rm -f "$work/nodes/server01.ok"
wait_for one_is_blocked || fail "neither controller is blocked"
wait_for one_serves || fail "nobody serves, or both do"
passed=$((passed + 1))
echo "$passed passed, 0 failed"
