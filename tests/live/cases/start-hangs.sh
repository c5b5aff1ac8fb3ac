#!/bin/bash
# The unit hangs in "activating" on the target of a move, which stays reachable by ssh. After the deadline Baton must
# stop the unit on the target and move the service back.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
extend_unit server02 TimeoutStartSec=infinity Environment=RECOVERY=3600
lab_guard "${LAB_QUICK[@]}" deadline=10 start_attempts=1 fence=hook

lab_baton failover || lab_broken "the move is refused"
wait_for lab_on server02 pgrep record-server || lab_broken "the start on server02 does not begin"
check "server01 serves again" wait_for lab_is_active server01
check "server02 was stopped, and not fenced" lab_is_on server02
