#!/bin/bash
# A start takes 45 s, which the unit's timeout allows. Baton must wait for the start to finish.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
extend_unit server02 Environment=RECOVERY=45
lab_guard "${LAB_QUICK[@]}"

require "a planned move succeeds" lab_baton failover --wait
check "server02 serves" wait_for 30 lab_is_active server02
check "the service was started only once on server02" test "$(service_writers | grep -c server02)" = 1
