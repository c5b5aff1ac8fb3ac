#!/bin/bash
# A reload replaces the unit while the old unit keeps running; then the nodes are renamed. A move must stop the old
# unit.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
for server in "${LAB_SERVERS[@]}"; do lab_on "$server" cp /etc/systemd/system/records{,2}.service; done
# shellcheck disable=SC2034  # for the lab: no port shows the old unit
SERVICE_SETTINGS=(unit=records.service)
lab_guard "${LAB_QUICK[@]}"
is_pending() { lab_baton status --details | grep pending; }
lab_configure "${LAB_QUICK[@]}" unit=records2.service && lab_baton reload >/dev/null && wait_for is_pending ||
    lab_broken "can't replace the unit"

lab_stop_batond && sed -i 's/node name="server/node name="new_server/' "$LAB_DIR/controller/baton.xml" && lab_start_batond ||
    lab_broken "can't restart batond"
check "the old unit is still seen" wait_for is_pending
check "the pause is a warning that causes a message" lab_status '.problems[] | select(.code == "paused") | .planned != true'
require "the group is resumed" lab_baton resume
require "the standby is ready" wait_for lab_is_in_state new_server02 Standby
require "the service moves" lab_baton failover --wait
check "the old unit is stopped" not lab_on server01 systemctl is-active records
check "the new unit runs" lab_on server02 systemctl is-active records2
