#!/bin/bash
# A policy's own repair is judged by new checks. If it does not cure the service, the node is unrepaired until an
# operator's move succeeds.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
cat >"$LAB_DIR/controller/own.lua" <<'END'
return policy { remediation = { restart = false, { name = "own restart", attempts = 2, run = function(node)
    return node:exec { command = "systemctl restart records" }
end } } }
END
# shellcheck disable=SC2317 # lab_guard calls it.
lab_configure() { lab_group_xml "$@" | sed 's|<policy file="[^"]*"|<policy file="own.lua"|' | lab_configure_groups; }
lab_guard every=0.5 timeout=3 failback_after=2
require "the port probe has passed" wait_for lab_log_has "service unknown → ok"

refuses_failback() { lab_baton status --why | grep 'failback to server01: .*(hold unrepaired)'; }

lab_kill_service server01
require "the repair cures the service" wait_for lab_log_has "Degraded → Active"
check "it ran once" test "$(lab_log_has 'own restart on server01 begins' | wc -l)" = 1
check "the service stays" lab_is_active server01

# Equal units, or the check same-software would hold the failback first.
lab_on server02 touch /run/repaired
for node in server01 server02; do
    extend_unit $node 'ExecStartPre=test -e /run/repaired' '[Unit]' StartLimitIntervalSec=0
done
lab_kill_service server01
require "server02 takes over" wait_for lab_is_active server02
check "the failback is refused" wait_for refuses_failback
check "the headline names the node" lab_headline_has "server01 is unrepaired"
check "an operator's failback fails" not lab_baton failback --wait
require "the service returns" wait_for lab_is_active server02
require "the failback is still refused" wait_for refuses_failback

lab_on server01 touch /run/repaired
check "an operator's failback succeeds after the repair" lab_baton failback --wait
check "all is well" wait_for lab_headline_has "server02 is ready"
