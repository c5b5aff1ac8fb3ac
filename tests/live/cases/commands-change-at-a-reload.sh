#!/bin/bash
# The service was started by custom commands. In two reloads, the administrator changes the login, then configures a
# unit and another prefix length. The login applies at once, and Baton must still stop the old instance.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
with_unit=$(LAB_LOGIN=root lab_group_xml "${LAB_QUICK[@]}" | sed "s,$LAB_FLOATING/24,$LAB_FLOATING/32,")
use_own_commands
lab_guard "${LAB_QUICK[@]}"

is_seen_without_root() {
    local script
    lab_on server01 systemd-run --unit started-by-root sleep 60
    script=$(cat "$LAB_ROOT"/lua/scripts/{linux/limit,linux/cgroup,commands/unit,commands/status}.sh)
    lab_on server01 runuser -u nobody -- sh -c "$script" sh started-by-root 'exit 3' | grep '^failed.* is left'
}
check "a login without root does not take root's instance for stopped" is_seen_without_root

LAB_LOGIN=root lab_configure "${LAB_QUICK[@]}" || lab_broken "can't change the login"
require "another login is accepted" lab_baton reload
lab_on server01 usermod --expiredate 1 admin || lab_broken "can't lock the old login out"
require "the group is ready with the new login" wait_for lab_all_well server01
check "the resource has not changed" not lab_log_has "keeps its previous configuration"
lab_configure_groups <<<"$with_unit" || lab_broken "can't name the unit"
require "the unit is accepted" lab_baton reload
require "status shows the old instance" wait_for lab_status \
    '.nodes[0].resources[1] | .state == "pending" and (.detail | test("previous configuration"))'
require "the group is ready" wait_for lab_all_well server01
check "the service was not interrupted" started_once
require "the service moves" lab_baton failover --wait
check "the old address is gone" not lab_has_address server01 "$LAB_FLOATING"
check "server02 runs the unit" lab_on server02 systemctl is-active records
require "server01 is a standby" wait_for lab_is_in_state server01 Standby
require "the service moves back" lab_baton failback --wait
check "server01 runs the unit" lab_on server01 systemctl is-active records
check "the client is served" wait_for lab_served
