#!/bin/bash
# Checks the incidents and the availability that `baton history` shows for a real batond, also after kill -9.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

passed=0
now_ms() { date +%s%3N; }

# shellcheck disable=SC2317 # called by wait_for
history_matches() { # FILTER [ARGUMENT…]
    run_baton history files --incidents --json "${@:2}" | jq -e "$1" >/dev/null
}

expect() { # NAME FILTER [ARGUMENT…]
    wait_for history_matches "${@:2}" || fail "$1: $(run_baton history; run_baton history --events)"
    passed=$((passed + 1))
    echo "ok: $1"
}

expect_last() { # NAME ID FILTER: the newest row has this ID, and has ended
    expect "$1" ".total == $2 and (.incidents[] | select(.id == $2) | .ended_ms and $3)"
}

# shellcheck disable=SC2317 # called by wait_for
has_undelivered() { run_baton check | grep -q 'could not be delivered'; }

operate() { wait_for run_baton "$@" >/dev/null || fail "baton $*: $(cat "$work/refused")"; }

fresh_nodes
sed -i 's,<group name="files">,&<readiness enabled="no"/>,' "$work/baton.xml" # No drill passes without ssh otherwise.
start_daemon first.log
expect_last "the adoption is one row" 1 '.action == "adopted on server01" and .outage_ms == 0'
operate drill files --wait
expect_last "a drill is one row" 2 '.kind == "planned" and .verdict == "passed" and (.action | startswith("moved to server02 and back"))'

rm "$work/nodes/server02.ok"
expect "a failed standby is an open risk" '.incidents[-1] | .kind == "risk" and .ended_ms == null'
touch "$work/nodes/server02.ok"
expect_last "... until it is healthy" 3 '.outage_ms == 0'

operate stop files
operate start files
expect_last "a stop and a start are no outage" 5 '.kind == "planned" and .outage_ms == 0'
expect "... but stopped time" '.availability.stopped_ms > 0'
expect "... which the row of the stop has" '.incidents[] | select(.id == 4) | .summary | startswith("stopped ")'

operate pause files
rm "$work/nodes/server01.up"
expect "an outage in a pause is an incident" '.incidents[] | select(.id == 7) | .kind == "failure" and .outage_ms > 1000'
operate resume files
expect_last "... which ends with the repair" 7 '.action != ""'
expect "its steps have the outage" '[.incident.steps[].kind] | index("down") < index("up") and index("step-end")' 7

owner=$(run_baton status --json | jq -r '.groups[0].active_node')
operate maintenance files "$owner" --reason disks
expect "a maintenance includes its move" '.total == 8 and (.incidents[-1] | .outage_ms > 0 and .ended_ms == null)'

stop_daemon
killed_ms=$(now_ms)
expect "the journal can be read without batond" '.total == 8 and .availability.down_ms > 1000' --journal "$work/state/journal.db"
restarted_ms=$(now_ms)
start_daemon second.log
expect "a restart of batond is no incident" '.availability.up_ms > 900 and .total == 1' --since 1s
curl -sS --unix-socket "$work/control.sock" "http://batond/v1/incidents?since=$killed_ms&until=$restarted_ms" |
    jq -e ".availability | .unknown_ms == $((restarted_ms - killed_ms)) and .percent == null" >/dev/null ||
    fail "the time without batond is not unknown"

operate pause files
rm "$work"/nodes/*.up
expect "another outage begins" 'any(.incidents[]; .id == 10 and .outage_ms > 0)'
operate stop files
operate start files
expect_last "a stop has ended it, so the start is no failure" 12 '.kind == "planned" and .outage_ms == 0'

# A message that has reached only some of its recipients leaves an error, and an empty queue.
stop_daemon
sed -i 's|<baton>|&<notify mail="ops@example.com" server="127.0.0.1:1"/>|' "$work/baton.xml"
start_daemon third.log
operate pause files
wait_for has_undelivered || fail "undelivered mail is no problem"
kill "$daemon"
wait_for gone || fail "batond does not end"
jq '.queues = {}' "$work/state/messages.json" >"$work/messages.json"
mv "$work/messages.json" "$work/state/"
start_daemon fourth.log
wait_for run_baton history || fail "batond does not answer"
has_undelivered || fail "a restart has ended the problem of undelivered mail"

run_baton history | tee "$work/screen"
run_baton history files 7
tail -n 1 "$work/screen" | grep -q '^Availability of files .*%' || fail "the history does not end with the availability"
echo "$passed passed, 0 failed"
