#!/bin/bash
# Tests the bundled policy with its default settings against realistic Windows timings and quirks.
# To run a single part: part=NAME habits.sh BUILD_DIRECTORY
# shellcheck disable=SC2317  # The parts are called by their names.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
# cold_powershell starts PowerShell during its failover. Beside eight other pairs of hosts, that alone takes a minute.
in_parts stop_pending ports_open_late host_name recovery_action reboot slow_stop dead_peer web_mail --then cold_powershell
hosts_start && hosts_as_documented && change 'lab.open_ports()' || exit 1

guard() {
    hosts_configure
    start_batond
    require "the pair is guarded" wait_for is_guarded server01
    release_part
}
somebody_serves() { is 'return lab.running() ~= ""' true; }
has_started_once() { is 'return select(2, table.concat(lab.log):gsub("MailService Running", ""))' 1; }
has_event() { grep -q "$1" "$work/batond.log"; }

stop_pending() {
    guard
    change 'lab.server01.faults = { ["stop-service"] = "hung", hung_service = true }'
    require "a service that hangs in StopPending is killed" wait_for 360 has_changed "process of MailService killed"
    change 'lab.server01.faults = {}'
    ok "and a server serves again" wait_for somebody_serves
}

# The application pool needs 90 s to stop here, as in every part.
ports_open_late() {
    guard
    change 'lab.delays.ports_open = 45'
    ok "a move to a service whose ports open after 45 s" run_baton failover mail --wait
    ok "server02 serves after the move" serves server02
    ok "the service was started only once" has_started_once
    ok "the pool was not awaited" is 'return lab.server01.pools.SmarterMail' Stopping
    change 'lab.delays.ports_open = 5'
    ok "server01 is a standby while its pool stops" wait_for is_guarded server02
    ok "and can take the service back" run_baton failback mail --wait
}

host_name() {
    local scripts
    change 'for _, host in pairs(lab.hosts) do host.bindings = { "127.0.0.100:80:mail.example.org" } end'
    guard
    ok "batond sees the probe fail" wait_for has_event 'text="web unknown → fail'
    scripts=$(lua 'return lab.server01.scripts')
    ok "batond keeps probing for many rounds" wait_for is "return lab.server01.scripts > $scripts + 20" true
    ok "batond leaves the healthy server alone" changes_are ""
    # batond runs the same checks after its start. Two runs at once can need more CPU time than the timeouts allow.
    ok "batond reports the binding" wait_for has_event 'event=unready .*matches none of the site.s bindings'
    while_no_part_begins preflight
    ok "preflight runs the web probe" found fail probes server01 "web: HTTP status 404"
    ok "preflight names the setting web_host" found fail iis server01 '<set name="web_host" value="mail.example.org"/>'
    hosts_configure web_host=mail.example.org
    while_no_part_begins preflight
    ok "with that setting preflight passes" all_pass
}

recovery_action() {
    change 'for _, host in pairs(lab.hosts) do host.services.MailService.recovery_s = 60 end'
    guard
    change 'lab.crash(lab.server01, "MailService")'
    require "a crashed service is restarted" wait_for has_event 'restart.* done'
    require "and guarded" wait_for is_guarded server01
    change 'lab.crash(lab.server01, "MailService")'
    ok "after the second crash server02 serves" wait_for serves server02
    ok "the time of the recovery action passes" wait_for is 'return lab.server01.services.MailService.restart_at' nil
    ok "Windows has not restarted the service on server01" is 'return lab.server01.services.MailService.status' Stopped
}

reboot() {
    guard
    change 'lab.power_off(lab.server01) lab.power_on(lab.server01)'
    require "the active server reboots" wait_for 200 is 'return lab.server01.faults.down' nil
    ok "a server serves afterwards" wait_for somebody_serves
    ok "and stays active" wait_for is_guarded "$(lua 'return lab.running()')"
    ok "the service was started only once" has_started_once
}

slow_stop() {
    guard
    change 'lab.delays.stop = 75'
    ok "baton failover --wait outlasts a stop of 75 s" run_baton failover mail --wait
    ok "server02 serves" serves server02
    ok "nothing was killed" not has_changed killed
}

dead_peer() {
    guard
    change 'lab.delays.rpc_timeout = 3600 lab.power_off(lab.server01)'
    require "a dead server blocks the failover" wait_for status_is '.blocked | tostring | test("unconfirmed")'
    run_baton confirm-stopped mail server01 --reason test >/dev/null
    ok "no NLB cmdlet on server02 waits for the dead server" wait_for serves server02
    while_no_part_begins preflight
    ok "no NLB cmdlet of preflight waits for the dead server" found ok nlb-rules server02
}

# Three modules together need longer than a status check may take.
cold_powershell() {
    guard
    change 'lab.server02.delays.module, lab.server02.started = 4.5, 0 lab.kill_powershells(lab.server02)'
    require "the loss is noticed" wait_for not is 'return lab.server02.started' 0
    change 'lab.server01.services.MailService.exit_code = 1067 lab.crash(lab.server01, "MailService")'
    ok "server02 takes over" wait_for serves server02
    ok "no PowerShell was killed while it loaded its modules" is 'return lab.server02.killed_while_loading' nil
}

web_mail() {
    guard
    change 'lab.server01.bindings = {}'
    require "a failure of web mail is repaired" wait_for has_changed "pool SmarterMail"
    ok "the headline names the part" eval 'run_baton status | grep "DOWN on port"'
    change 'lab.server01.bindings = nil'
    ok "web mail is back" timed 30 "web mail is back" wait_for is_guarded server01
    ok "nothing was stopped" changes_are "server01: pool SmarterMail recycled"
}

$part
[ -z "${BATON_TEST_SHOW:-}" ] || cat "$work/batond.log"
ok "the service never ran on both" never_two
finish
