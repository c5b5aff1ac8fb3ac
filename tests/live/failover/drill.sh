#!/bin/bash
# A drill on two mail servers: it moves the service there and back, and reports what that cost the clients.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
LAB_GROUP_XML='<readiness enabled="no"/>'
lab_guard "${LAB_QUICK[@]}"

drill() { lab_baton drill mail --wait --json >"$LAB_DIR/drill"; }
check "the drill ends" drill
check "it went well" jq -es 'last | .ok and .drill.last.ok and .active_node == "server01"' "$LAB_DIR/drill"
# A move may be over between two of its probes; then it reports 0.
check "it reports the outage of both moves" \
    jq -es 'last.drill.last | [.there_ms, .back_ms] | all(type == "number" and . < 5000)' "$LAB_DIR/drill"
check "there is a history" lab_baton history --kind drill
check "it has the outage" output_has "clients had no answer for"
check "batond ends" lab_stop_batond
