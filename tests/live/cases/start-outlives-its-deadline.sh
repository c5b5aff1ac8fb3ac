#!/bin/bash
# The start command on server02 first checks the data, for longer than its deadline. Baton logs in with sudo. Nothing
# of that command may still write when server01 starts again.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
use_own_commands
lab_write server01 /opt/start 755 <<<"#!/bin/sh
$START_DAEMON"
lab_write server02 /opt/start 755 <<<"#!/bin/sh
sudo -n sh -c 'RECOVERY=600 setsid /opt/record-server 7001 $LAB_SHARE >/dev/null 2>&1 &'
RECOVERY=600 /opt/record-server $SERVICE_PORT $LAB_SHARE
$START_DAEMON"
lab_guard "${LAB_QUICK[@]}" start=/opt/start deadline=10 start_attempts=1

try_to_move
