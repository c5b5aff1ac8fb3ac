#!/bin/bash
# `baton drill --fence` with self-fencing: the watcher resets the active node, the standby starts after the wait, and the
# service moves back when the node has booted.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
LAB_GROUP_XML='<readiness enabled="no"/>'
LAB_BATON_SECONDS=900
lab_guard "${LAB_SLOW_GUEST[@]}" failback=false fence=self

boot_id() { lab_on server01 cat /proc/sys/kernel/random/boot_id; }
require "the watcher is armed" wait_for 90 lab_status 'any(.nodes[0].probes[]; .name == "watcher" and .detail == "armed")'
require "the client writes" wait_for 30 lab_client_writes
before=$(boot_id)

require "the drill passes" lab_baton drill mail --fence --yes --wait
check "it has warned of the reset" output_has "server01 will be RESET"
check "it reports the proof" output_has "server01 was fenced, and has booted again"
check "the node has booted" test "$(boot_id)" != "$before"
check "the end of its lease has reset it" grep "neither the controller nor the share" "$LAB_DIR/server01/console"
check "the controller has waited for the lease" lab_log_has "is revoked; waiting 28 s"
check "the service is back" wait_for 60 lab_all_well server01
check "the client writes again" wait_for 120 lab_client_writes
