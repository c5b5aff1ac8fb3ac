#!/bin/bash
# The service runs outside its unit. When stopped, it closes its port but writes for ten more seconds. Baton must wait.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}"
status_matches() { lab_baton status --details | grep -E "$1"; }

{ lab_baton pause --reason "an upgrade" && lab_on server01 systemctl stop records &&
    lab_by_hand server01 sh -c "SHUTDOWN=10 $START_DAEMON" && wait_for lab_served && lab_baton resume; } >/dev/null ||
    lab_broken "can't restart the service by hand"
require "status warns" wait_for status_matches 'outside its unit'
lab_baton failover >/dev/null
check "Baton ends it, and tracks it after its port has closed" wait_for status_matches 'has closed port'
check "the client is served after the process has exited" wait_for lab_served
