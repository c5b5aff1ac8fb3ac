#!/bin/bash
# Somebody starts a second instance of a service whose stop command writes to the data.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
use_own_commands
SERVICE_SETTINGS[2]+="; touch $LAB_SHARE/stopped"
lab_guard "${LAB_QUICK[@]}" fence=hook

# After SIGTERM it would go on writing.
lab_by_hand server02 sh -c "SHUTDOWN=600 $START_DAEMON; sleep 1"
check "the second instance is killed" wait_for not on server02 'pgrep record-server'
require "server02 is ready again" settles_on server01
check "the stop command has not reached the data" not lab_on_share test -e stopped
check "nothing was fenced" not grep ' off ' "$LAB_DIR/evidence/events"
require "the service moves" lab_ask lab_baton failover --wait
check "the owner's stop command does reach the data" lab_on_share test -e stopped
