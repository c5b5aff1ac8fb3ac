#!/bin/bash
# The PID file survives a power cut, so the status command exits with 1. Baton must treat that as a crash, and recover.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
PID_FILE=/var/lib/records.pid
START_DAEMON=${START_DAEMON/\/run\/records.pid/$PID_FILE}
use_own_commands
lab_guard "${LAB_QUICK[@]}" "status=start-stop-daemon --status --name record-server --pidfile $PID_FILE" \
    "stop=start-stop-daemon --stop --oknodo --retry 5 --name record-server; rm -f $PID_FILE"

lab_power_off server01
lab_boot server01
check "the service comes back" lab_await_answer
