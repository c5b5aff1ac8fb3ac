#!/bin/bash
# Follows baton-smartermail(7) with SmarterMail as it is installed today: JSON settings, and the account LocalSystem.
# Mail arrives all the time, and none may be missing at the end.
# shellcheck disable=SC2317  # The parts are called by their names.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
# shellcheck disable=SC2086  # a list
in_parts ${PARTS:-existing fresh never_on start_fails finished_pair}
hosts_start && hosts_configure && hosts_bind 0.0.0.0 || exit 1
change 'lab.hurry() lab.open_ports()
    mail, share = lab.smartermail, lab.shares[ [[\\NAS01\SmarterMail]] ]
    function on_both(f) for _, host in ipairs(lab.list) do f(host, host.services.MailService) end end
    function admit() on_both(function(host) share.computers[host.name] = true end) end'

new() { # OPTION…
    cp "$work"/policies/*.lua "$work/"
    echo '<f><IsEnabled>False</IsEnabled><FailoverIPAddress/><SharedSystemFilesPath/></f>' >"$work/off.xml"
    sed -i '/<secret/d; /<group/,/<\/group>/c<group name="other"><smartermail failover-config="off.xml"/><resources><unit name="x"/></resources><node name="x" address="127.0.0.9"><ssh/></node></group>' "$work/baton.xml"
    baton new --config "$work/baton.xml" --servers 127.0.0.2,127.0.0.3 --user baton --password-file "$work/password" --yes \
        --address 127.0.0.100 --share '\\NAS01\SmarterMail' --share-user 'NAS01\mail' --share-password-file "$work/share.secret" \
        --take-over --fence self "$@" </dev/null >"$work/last" 2>&1 || ! cat "$work/last"
}
# With --yes, the next run treats the pending manual step as done.
run() { baton "$1" mail --config "$work/baton.xml" --yes "${@:2}" </dev/null >"$work/last" 2>&1; }
runs_until() { # COMMAND TEXT
    for _ in {1..8}; do
        run "$1"
        [ -z "${BATON_TEST_SHOW:-}" ] || grep -v ' before ' "$work/last" >&7
        ! printed "$2" >/dev/null || return 0
    done
    printed "$2"
}
exec 7>&2
no_mail_is_missing() { is 'return mail.sent > 0 and mail.count_missing(lab)' 0; }
install_existing() { change 'mail.install(lab.server01, 30) mail.install(lab.server02) mail.receives = true'; }

finish_setup() { # COMMAND
    require "the administrator is asked to turn failover on" runs_until "$1" "On each server, turn failover on"
    change 'on_both(mail.turn_failover_on)'
    hosts_bind 127.0.0.100
    require "$1 completes" runs_until "$1" "All is done, and preflight passes"
}

cut_power() {
    start_batond
    require "batond guards the pair" wait_for is_guarded server01
    require "the watcher is armed" wait_for status_is 'any(.nodes[].probes[]; .name == "watcher" and (.detail | test("^armed")))'
    change 'lab.power_off(lab.server01)'
    require "the standby takes over" wait_for serves server02
    ok "no mail is missing" no_mail_is_missing
}

existing() {
    install_existing
    require "baton new" new
    ok "the wizard names the account" printed 'runs as LocalSystem, which the file server sees as the computer SERVER02$, and can'"'"'t write'
    run migrate --dry-run
    ok "an empty share has no old mail" not printed "there was mail in"
    ok "migrate names the account" runs_until migrate 'give SERVER01$ Modify'
    run migrate
    ok "and stops nothing" not has_changed Stopped
    change 'admit()'
    finish_setup migrate
    preflight
    ok "Baton has seen the standby use the share" found ok share-used server02 "seen by Baton"
    cut_power
}

# Without NLB, and with a SmarterMail that writes nothing.
fresh() {
    change 'admit() on_both(function(host, service)
        host.nlb.address, host.nlb.state, host.bindings, service.is_quiet = nil, "Stopped", { "*:80:" }, true
        mail.install(host) end)'
    require "baton new" new --nlb no
    ok "the wizard suggests baton init" printed "baton init mail"
    require "the administrator is asked to turn failover on" runs_until init "On each server, turn failover on"
    change 'on_both(mail.turn_failover_on)'
    require "without evidence a person is asked" runs_until init "Unless Baton sees SmarterMail on server02"
    preflight
    ok "until then the pair is not ready" found fail share-used server02 "Baton has not seen"
    hosts_bind 127.0.0.100
    require "init completes" runs_until init "All is done, and preflight passes"
    preflight
    ok "the answer is recorded" found ok share-used server02 "confirmed by the administrator"
    change 'mail.add_domain(lab.server01) mail.receives = true'
    cut_power
}

never_on() {
    install_existing && change 'admit()'
    ok "a standby that stays on its own disk is found" runs_until migrate "failover is still off on server02"
    ok "the old server serves again" serves server01
    preflight
    ok "the primary is not ready" found fail share-used server01 "writes to its own disk"
    ok "nor is the standby" found fail share-used server02 "Baton has not seen"
    finish_setup migrate
    ok "the mail that arrived meanwhile was copied" no_mail_is_missing
    change 'local service = lab.server01.services.MailService service.failover = nil service.first_words()'
    preflight
    ok "a server that has left the share is found" found fail share-used server01 "writes to its own disk"
}

start_fails() {
    install_existing && change 'on_both(function(_, service) service.account = [[.\local]] end)'
    ok "another account is not checked" runs_until migrate 'not checked: MailService runs as .\local'
    require "the administrator is asked to turn failover on" runs_until migrate "On each server, turn failover on"
    change 'on_both(mail.turn_failover_on)'
    ok "the failure begins with the outage" runs_until migrate "MAIL IS DOWN"
    ok "so does the summary" printed "baton: THE SERVICE IS DOWN. To get it back as it was: baton migrate mail --undo"
    change 'on_both(function(_, service) service.failover = nil end)'
    ok "that command works" run migrate --undo || cat "$work/last"
    ok "no mail is missing" no_mail_is_missing
}

finished_pair() {
    change 'on_both(function(host) mail.install(host) end) on_both(function(host) mail.use_share(host) end)
        mail.receives = true'
    hosts_bind 127.0.0.100
    ok "a pair that was set up by hand needs only answers" runs_until migrate "All is done, and preflight passes"
    ok "nothing was touched" changes_are ""

    sed -i "s,</group>,<fence kind='self'/>&," "$work/baton.xml"
    change 'lab.server01.faults["start-nlbclusternode"], lab.server02.faults["stop-nlbclusternode"] = "denied", "denied"
        lab.server02.services.MailService.account = [[NT AUTHORITY\LocalService]]'
    preflight
    ok "NLB's Start is tried" found fail nlb-control server01 "Start has failed"
    ok "NLB's Stop is tried" found fail nlb-control server02 "Stop has failed"
    ok "LocalService is refused" found fail share-account server02 "anonymous"
    ok "no task is left" is 'return next(lab.server01.tasks) or next(lab.server02.tasks)' nil
}

$part
ok "the service never ran on both" never_two
finish
