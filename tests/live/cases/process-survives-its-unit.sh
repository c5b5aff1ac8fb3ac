#!/bin/bash
# The unit has SendSIGKILL=no, as MariaDB's has, and its shutdown takes longer than systemd waits. The unit is "failed"
# and its process still writes. No other server may start until that process has ended.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
extend_unit server01 SendSIGKILL=no TimeoutStopSec=1 Environment=SHUTDOWN=600
lab_guard "${LAB_QUICK[@]}" fence=hook

try_to_move
check "server02 serves" wait_for lab_is_active server02
require "the kill has made a fence unnecessary" lab_is_on server01
check "the process has ended" not lab_on server01 pgrep record-server
