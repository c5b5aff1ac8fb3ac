#!/bin/bash
# The data have grown, and a start takes 45 s, which the unit allows. Baton must wait for it.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
extend_unit server02 Environment=RECOVERY=45
lab_guard "${LAB_QUICK[@]}"

require "a planned move succeeds" lab_baton failover --wait
check "server02 serves" wait_for 30 lab_is_active server02
check "its first start was kept" test "$(service_writers | grep -c server02)" = 1
