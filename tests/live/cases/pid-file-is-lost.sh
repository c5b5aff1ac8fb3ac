#!/bin/bash
# The PID file is lost, so the status command reports "stopped", although the stop command would still find the process.
# Baton must run the stop command before another server starts.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
use_own_commands
# No port is probed, so the status command decides about the service's health.
SERVICE_SETTINGS=("${SERVICE_SETTINGS[@]:1}")
lab_guard "${LAB_QUICK[@]}"

lab_on server01 rm /run/records.pid
check "server02 takes over" wait_for lab_is_active server02
