#!/bin/bash
# Runs a drill on two mail servers. The drill moves the service to the standby and back, and reports the client outage.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
LAB_GROUP_XML='<readiness enabled="no"/>'
lab_guard "${LAB_QUICK[@]}"

drill() { lab_baton drill mail --wait --json >"$LAB_DIR/drill"; }
check "the drill ends" drill
check "the drill passed" jq -es 'last | .ok and .drill.last.ok and .active_node == "server01"' "$LAB_DIR/drill"
# A move may finish between two of the drill's probes; the reported outage is then 0.
check "the drill reports the outage of both moves" \
    jq -es 'last.drill.last | [.failover_ms, .failback_ms] | all(type == "number" and . < 5000)' "$LAB_DIR/drill"
check "the history has the drill" lab_baton history --kind drill
check "the history has the outage" output_has "clients had no answer for"

has_rows() { lab_baton history --incidents --json | jq -e "[.incidents[] | select(.ended_ms)] | $1"; }
check "the start and the drill are two rows" has_rows 'map(.kind) == ["planned", "planned"]'
check "the service is killed" mail_signal KILL server01
check "the outage is the third row" wait_for has_rows 'length == 3 and .[2].kind == "failure" and .[2].outage_ms > 0'
lab_baton history
check "the row can be opened" lab_baton history mail 3
check "... to its steps" output_has "clients are served"
check "... which begin with the cause" grep -Eq "[0-9] .*was killed or crashed" <(lab_baton history mail 3)
check "batond ends" lab_stop_batond
