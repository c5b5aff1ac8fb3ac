#!/bin/bash
# `baton drill --fence` with self-fencing: the watcher resets the active node, the standby starts after the wait, and the
# service moves back when the node has booted.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
LAB_GROUP_XML='<readiness enabled="no"/>' # A check that times out on a slow guest would refuse the drill.
LAB_BATON_SECONDS=900
guard_with_watcher
before=$(boot_of server01)

require "the drill passes" lab_baton drill mail --fence --yes --wait
reports_fence() { output_has "server01 will be RESET" && output_has "server01 was fenced, and has booted again"; }
check "the drill warns of the reset, and reports that the node was fenced" reports_fence
check "the node has booted" has_rebooted server01 "$before"
check "the node was reset because its lease expired" grep "neither the controller nor the share" "$LAB_DIR/server01/console"
check "the controller has waited for the lease" lab_log_has "is revoked; waiting 28 s"
check "the service is back, and its watcher is armed" wait_for is_protected server01
