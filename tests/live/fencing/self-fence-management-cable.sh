#!/bin/bash
# A controller without a route to the floating address loses the active node, whose lease only the share renews then.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
LAB_GROUP_XML+='<fence kind="self"/>'
lab_up records
lab_on controller ip route add unreachable "$LAB_FLOATING" </dev/null || lab_broken "can't change the controller's routes"
lab_guard "${LAB_QUICK[@]}"
require "the watcher of server01 is armed" wait_for is_protected server01
require "the standby asks the floating address" \
    wait_for lab_status 'any(.nodes[].probes[]; .name == "clients" and (.detail | test("answers server02")))'
boot=$(boot_of server01)

lab_cut server01 controller
require "the pings are lost" wait_for lab_status 'any(.nodes[].probes[]; .name == "alive" and .status == "fail")'
require "the lease outlasts the witness's delay" not wait_for 75 lab_log_has 'is revoked'
check "clients are served" lab_await_write
check "server01 has not reset itself" not has_rebooted server01 "$boot"

lab_cut server01 server02
require "without an answer, the standby takes over" wait_for lab_is_active server02
check "clients are served there" lab_await_write
check "it has waited for the lease" lab_log_has 'is revoked'
