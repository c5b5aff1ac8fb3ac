#!/bin/bash
# The service was started by custom commands. The administrator configures a unit instead and restarts batond. Baton
# must still track the running instance.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
with_unit=$(lab_group_xml "${LAB_QUICK[@]}")
use_own_commands
lab_guard "${LAB_QUICK[@]}"

lab_stop_batond && lab_configure_groups <<<"$with_unit" && lab_start_batond || lab_broken "can't restart batond"
wait_for lab_is_in_state server02 Standby || lab_broken "server02 is no standby after the restart"
require "the service moves" lab_baton failover --wait
check "server02 runs the unit" lab_on server02 systemctl is-active records
check "the client is served" wait_for lab_served
