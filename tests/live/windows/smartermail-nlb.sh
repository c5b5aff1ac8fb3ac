#!/bin/bash
# Runs a real batond with policies/smartermail-nlb.lua against two modelled Windows hosts without delays, and checks the
# WinRM operations, their order, and that no shell is left. habits.sh uses realistic timings.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
hosts_start && hosts_as_documented && change 'lab.hurry() lab.open_ports()' || exit 1
hosts_configure every=1 fall=2 rise=1 deadline=10 settle=0.5 restarts=0 failback=false drain=0.03
start_batond
moves_to() { run_baton failover mail --to "$1" --wait && wait_for is_guarded "$1" && serves "$1"; }

require "the running service is adopted" wait_for is_guarded server01
ok "nothing was touched" changes_are ""
ok "a planned move" moves_to server02
ok "the steps have the order of SmarterMail's documented scripts" changes_are \
    "server01: nlb Draining; server01: nlb Stopped; server01: pool SmarterMail Stopped; server01: service MailService Stopped; server02: nlb Started; server02: service MailService Running; server02: pool SmarterMail Started"

change 'lab.server02.nlb.connections_s, lab.server01.nlb.state = 3600, "Suspended"'
ok "a move from a server with lasting connections, to one whose NLB node is suspended" moves_to server01
change 'lab.server01.nlb.drain_returns = true'
ok "and back, from one whose cmdlet does not wait for the drain" moves_to server02

change 'lab.server02.services.MailService.status, lab.server02.faults["start-service"] = "Stopped", "denied"'
ok "the service dies and can't be started: server01 takes over" wait_for serves server01
change 'lab.server02.faults = {}'
ok "server02 is a standby again" wait_for is_guarded server01

change 'lab.server01.faults["stop-nlbclusternode"] = "hung"'
run_baton failover mail --to server02 >/dev/null
ok "a step that hangs is under way" wait_for is 'return lab.server01.in_trouble' stop-nlbclusternode
change 'lab.server01.faults = { down = true }'
ok "the host goes down in the middle: the move is blocked" wait_for status_is '.blocked | tostring | test("unconfirmed")'
ok "server02 was not started" is 'return lab.server02.nlb.state' Stopped
change 'lab.server01.faults = {}'
ok "the host comes back, and one server serves" wait_for is 'return lab.running() ~= ""' true

ok "batond ends" stop_batond
ok "no shell is left" no_shell_is_left
ok "the service never ran on both" never_two
finish
