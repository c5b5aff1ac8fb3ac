#!/bin/bash
# fence-early.sh BUILD [GROUPS]: a fence that one group's drill has proven is asked at the first lost ping, once for all
# groups, also after a restart of batond. A server that is only cut off for 2 s keeps its groups.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
# shellcheck source=tests/lab/groups
. "$LAB_HERE/groups"
lab_enter systemd "$@"
count=${2:-3}
lab_up records
lab_each groups_install || lab_broken "can't install the services"
lab_serve_on server01 || lab_broken "can't start the service"
groups_make_fence
{ LAB_GROUP_XML="$GROUPS_FENCE<readiness enabled=\"no\"/>" lab_group_xml && groups_xml 1 "$count" "$GROUPS_FENCE"; } |
    lab_configure_groups

is_proven() { lab_status true >/dev/null && lab_baton status mail --json | grep -F "has switched this server off before"; }
count_questions() { grep -cx "status server01" "$LAB_DIR/power"; }
has_more_questions() { [ "$(count_questions)" -gt "$1" ]; } # THAN
count_early() { lab_log | grep -c "event=.*has lost a ping, and its proven fence"; }
count_steps() { lab_log | grep -c 'event=step .*text="\(fence\|stop\)'; }
move_back() { lab_baton failover "g$1" --to server01 --wait; } # NUMBER

lab_start_batond
require "all groups run on server01" wait_for groups_are server01 Active
require "server02 is their standby" wait_for groups_are server02 Standby
check "the fence is not proven yet" not is_proven

lab_baton drill mail --fence --yes --wait >"$LAB_DIR/drill" 2>&1 &
drill=$!
require "the drill switches server01 off" wait_for lab_is_off server01
require "all groups move" wait_for groups_are server02 Active
lab_boot server01
require "the drill passes" wait $drill
check "the fence is proven" wait_for is_proven
for ((i = 1; i <= count; i++)); do
    wait_for move_back $i || lab_broken "g$i does not move back"
done

lab_stop_batond
lab_start_batond || lab_broken "can't restart batond"
require "the proof survives a restart" wait_for is_proven
require "all groups are checked again" wait_for groups_are_checked "$count"
require "... and have their standby" wait_for groups_are server02 Standby

steps=$(count_steps) questions=$(count_questions)
lab_cut server01
check "a lost ping makes Baton ask the fence" wait_for has_more_questions "$questions"
lab_reconnect
require "the answer \"on\" moves nothing" wait_for groups_are server01 Active
check "... and fences nothing" still_prints "$steps" count_steps

questions=$(count_questions)
lab_power_off server01
require "all groups leave the dead server" wait_for groups_are server02 Active
check "each group has the early answer" test "$(count_early)" = $((count + 1))
check "no group has run a fence step" still_prints "$steps" count_steps
check "the groups have shared the question" test $(($(count_questions) - questions)) -le 3
