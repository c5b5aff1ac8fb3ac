#!/bin/bash
# Fifty groups, and the processors of both servers saturated for five minutes (or for the seconds in $2).
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
# shellcheck source=tests/lab/groups
. "$LAB_HERE/groups"
lab_enter systemd "$@"
lab_up records
lab_each groups_install && lab_serve_on server01 || lab_broken "can't install the services"
groups_make_fence
{ LAB_GROUP_XML=$GROUPS_FENCE lab_group_xml && groups_xml 1 49 "$GROUPS_FENCE"; } | lab_configure_groups
seconds=${2:-300}
# Like Baton's commands, the load comes from a login and has its own process sessions, so that the scheduler favours
# neither. Each reload of systemd makes all groups check their status in full.
saturate() {
    lab_ssh "$1" "for i in \$(seq $((6 * $(nproc)))); do setsid -w timeout $seconds sh -c 'while :; do :; done' & done
        timeout $seconds sh -c 'while sleep 40; do sudo systemctl daemon-reload; done'; wait" </dev/null
}
list_actions() { lab_log | grep -E 'event=(step|failover|remediation|down)'; }
is_normal() {
    groups_are server01 Active && groups_are server02 Standby &&
        lab_baton status --json | jq -e 'all(.groups[].nodes[]; .status == "running" or .status == "stopped")'
}
lab_start_batond
require "all groups run on server01" wait_for is_normal
actions=$(list_actions) began=$EPOCHREALTIME unanswered=0 sessions=0

lab_each saturate &
load=$!
until timeout 10 tail --pid=$load -f /dev/null; do
    LAB_GROUP=g1 lab_status true >/dev/null || unanswered=$((unanswered + 1))
    count=$(lab_on server01 pgrep -cf '^sudo -n sh -s baton-node')
    sessions=$((count > sessions ? count : sessions))
done
check "the load has lasted" test $((${EPOCHREALTIME%.*} - ${began%.*})) -ge "$seconds"
check "baton status has always answered" test $unanswered = 0
check "the work on a server was bounded: $sessions sessions" test "$sessions" -gt 0 -a "$sessions" -le 25
check "all is normal again" timed 30 "all groups are normal after an overload" wait_for is_normal
lab_cut server01 controller
check "a cut between the controller and the active server fences nothing" not wait_for 20 grep off "$LAB_DIR/power"
lab_reconnect
check "all is normal again" wait_for is_normal
check "nothing was stopped, started, moved or reported down" still_prints "$actions" list_actions
check "no server was fenced" not grep off "$LAB_DIR/power"
