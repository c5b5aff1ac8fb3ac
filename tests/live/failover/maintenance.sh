#!/bin/bash
# A maintenance under a real batond: every way of looking shows it, its hooks run, and its end outlives
# a kill of the daemon.
#
#   maintenance.sh BUILD_DIRECTORY
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0

says() { # PATTERN WORD…: the answer of baton has it
    local pattern=$1 answer
    shift
    answer=$(ask "$@" || cat "$work/refused")
    grep -qE -- "$pattern" <<<"$answer" || fail "baton $*: no \"$pattern\" in: $answer"
    passed=$((passed + 1))
}
server02() { ask status --json | jq -r ".groups[0].nodes[1] | $1"; }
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
wait_for 60 owner_is server01 || fail "server01 is not adopted"

says "there is no such date or time" maintenance files server02 --reason disks --until soon
says "give a time in the future" maintenance files server02 --reason disks --until 2020-01-01
says 'needs .*"reason"' maintenance files server02 --until 2h
says "or --end alone" maintenance files server02 --end --until 2h
says "server02 is in maintenance until" maintenance files server02 --reason disks --until 2h
until=$(server02 '.maintenance_until | sub("\\.[0-9]*"; "")')
since=$(server02 .maintenance_since)
wait_for 20 hook_ran "^maintenance server02 $until" || fail "no hook was told of the end $until"

stop_daemon
start_daemon again.log
wait_for 60 owner_is server01 || fail "server01 is not adopted again"
[ "$(server02 .maintenance_since)" = "$since" ] || fail "the restart has changed when it began"
says "MAINTENANCE  server02 for .*, ends in 1 h .*disks" status
says "WARNING - files runs on server01. server02 is in maintenance for another .*'maintenance'=1" check
says '"maintenance":\["server02"\]' check --format json
says '"Servers in maintenance","value":1' check files --format prtg
says '^baton_node_maintenance\{.*server02"\} 1' metrics
says "^baton_node_maintenance_end_timestamp_seconds.*server02\"\} $(date -d "$until" +%s)" metrics
says "server02 +.*until $until" history

says "server02 is in maintenance until" maintenance files server02 --until 3s
wait_for 20 hook_ran "^maintenance-end server02" || fail "it does not end by itself"
wait_for 20 is_standby || fail "server02 does not become a standby again"
says '^baton_node_maintenance\{.*server02"\} 0' metrics
says "OK - .*'maintenance'=0" check
echo "$passed passed"
