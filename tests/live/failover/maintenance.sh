#!/bin/bash
# Puts a node into maintenance under a real batond. Every status output must show the maintenance, its hooks must run,
# and its end time must survive a kill of the daemon.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0

expect_output() { # PATTERN ARGUMENT…: the output of baton must match
    local pattern=$1 answer
    shift
    answer=$(run_baton "$@" || cat "$work/refused")
    grep -qE -- "$pattern" <<<"$answer" || fail "baton $*: no \"$pattern\" in: $answer"
    passed=$((passed + 1))
}
server02() { run_baton status --json | jq -r ".groups[0].nodes[1] | $1"; }
is_standby() { [ "$(server02 .state)" = Standby ]; }
hook_ran() { grep -qs -- "$1" "$work/nodes/hooks"; }

fresh_nodes
sed -i "s,<group name=\"files\">,&<readiness enabled=\"no\"/>," "$work/baton.xml"
for event in maintenance maintenance-end; do
    mkdir "$work/hooks/$event.d"
    # shellcheck disable=SC2016  # for the hook
    printf '#!/bin/sh\necho "$BATON_EVENT $BATON_NODE $BATON_UNTIL" >>%s\n' "$work/nodes/hooks" >"$work/hooks/$event.d/log"
    chmod 755 "$work/hooks/$event.d/log"
done
start_daemon daemon.log
wait_for owner_is server01 || fail "server01 is not adopted"

expect_output "there is no such date or time" maintenance files server02 --reason disks --until soon
expect_output "give a time in the future" maintenance files server02 --reason disks --until 2020-01-01
expect_output 'needs a reason' maintenance files server02 --until 2h
expect_output "or --end alone" maintenance files server02 --end --until 2h
expect_output "server02 is in maintenance until" maintenance files server02 --reason disks --until 2h
until=$(server02 '.maintenance_until | sub("\\.[0-9]*"; "")')
since=$(server02 .maintenance_since)
wait_for hook_ran "^maintenance server02 $until" || fail "no hook received the end time $until"

stop_daemon
start_daemon again.log
wait_for owner_is server01 || fail "server01 is not adopted again"
[ "$(server02 .maintenance_since)" = "$since" ] || fail "the restart has changed the start time of the maintenance"
expect_output "MAINTENANCE  server02 for .*, ends in (2 h at|1 h) .*disks" status --details
expect_output "WARNING - files runs on server01. server02 is in maintenance for another .*'maintenance'=1" check
expect_output '"maintenance":\["server02"\]' check --format json
expect_output '"Servers in maintenance","value":1' check files --format prtg
expect_output '^baton_node_maintenance\{.*server02"\} 1' check --format prometheus
expect_output "^baton_node_maintenance_end_timestamp_seconds.*server02\"\} $(date -d "$until" +%s)" check --format prometheus
expect_output "server02 +.*until $until" history --events

expect_output "server02 is in maintenance until" maintenance files server02 --until 3s
wait_for hook_ran "^maintenance-end server02" || fail "the maintenance does not expire"
wait_for is_standby || fail "server02 does not become a standby again"
expect_output '^baton_node_maintenance\{.*server02"\} 0' check --format prometheus
expect_output "OK - .*'maintenance'=0" check
echo "$passed passed"
