#!/bin/bash
# A container shares its host's kernel, so it gets no watcher. The service still runs, status and preflight explain why
# it is unprotected, and a dead server needs an operator's confirmation.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records

# For safety, verify first that has_own_kernel rejects every kind of shared kernel, before anything can be armed.
refuses() { "$@" sh -c "$(<"$LAB_ROOT/lua/scripts/watcher/common.sh"); type has_own_kernel && ! has_own_kernel"; }
require "a container has no kernel of its own" refuses lab_on server01
require "a network namespace has no kernel of its own" refuses lab_on controller

lab_guard "${LAB_QUICK[@]}" fence=self
status_has() { lab_baton status | tr -s ' \n' ' ' | grep -- "$1"; }
check "status says why" wait_for status_has 'not armed on server01: the node has no kernel of its own'
check "preflight fails" not lab_baton preflight --config "$LAB_DIR/controller/baton.xml"
check "preflight gives the reason" output_has 'no kernel of its own'
check "no watcher runs" not lab_on server01 systemctl is-active "baton-$LAB_GROUP-watcher"

check "a planned move works" lab_baton failover --wait
require "server02 is active" wait_for lab_all_well server02
lab_power_off server02
check "the fence fails" wait_for lab_log_has 'no fence worked: .*the self-fencing watcher is not armed'
check "status advises baton confirm-stopped" wait_for status_has 'baton confirm-stopped'
check "server01 is not started" not lab_has_address server01
