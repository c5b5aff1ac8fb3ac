#!/bin/bash
# Tests `baton new` on modelled Windows hosts: from two servers and an account to a managed pair, without editing XML.
# shellcheck disable=SC2317,SC2016  # The parts are called by their names. A name has a dollar.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
in_parts existing_mail finished_pair any_service new_cluster hyper_v
hypervisors=()
[ "$part" != hyper_v ] || hypervisors=(hv01=127.0.0.4)
hosts_start "${hypervisors[@]}" && hosts_as_version_16 && hosts_configure && change 'lab.hurry() lab.open_ports()' || exit 1
# Keep only the test's directory settings, and add a disabled group.
sed -i '/<group/,/<\/group>/d; /<secret/d' "$work/baton.xml"
sed -i '$d' "$work/baton.xml"
cat >>"$work/baton.xml" <<END
  <group name="other"><smartermail failover-config="off.xml"/><resources><unit name="x"/></resources>
    <node name="x" address="127.0.0.9"><ssh/></node></group>
</baton>
END
echo '<f><IsEnabled>False</IsEnabled><FailoverIPAddress/><SharedSystemFilesPath/></f>' >"$work/off.xml"
cp "$work"/policies/*.lua "$work/"
password=$work/crlf
printf 'pa ss"w\r\n' >"$password"
printf '\xef\xbb\xbf%s\r\n' "$(cat "$work/share.secret")" >"$work/bom"
share_login=(--share-user 'NAS01\mail' --share-password-file "$work/bom")

new() {
    baton new --config "$work/baton.xml" --servers 127.0.0.2,127.0.0.3 --user baton --password-file "$password" --yes "$@" \
        </dev/null 2>&1 | tee "$work/last"
    return "${PIPESTATUS[0]}"
}
refuses() { ! new "${@:2}" && printed "$1"; } # TEXT OPTION…
has() { has_text "$1" "$work/baton.xml"; }
left_nothing() { ! grep '"mail' "$work/baton.xml" && ! ls "$work"/mail-*; }
answer_new() {
    expect - <<END | tee "$work/last"
set timeout 240
proc answer {question text} { expect \$question { send -- "\$text\r" } timeout { exit 1 } eof { exit 1 } }
spawn $build/tools/baton/baton new --config $work/baton.xml
answer "Which servers" 127.0.0.2,127.0.0.3
answer "which administrator" baton
answer "Password of baton (will be sent to 127.0.0.2, 127.0.0.3)" {pa ss"w}
answer {Which service\? ?MailService} ""
answer {clients use\? ?127.0.0.100} ""
answer "Which share" {\\\\NAS01\\SmarterMail}
answer "Which account" {NAS01\\mail}
answer "Password of" {$(cat "$work/share.secret")}
answer "Which power fence" none
answer "self-fencing on" y
answer "Name of the group" ""
answer "Send messages" ""
answer "Which real mailbox" anna@a.test
answer "Go ahead, and take over" y
expect "drill now" { send "\r"; exp_continue } eof
exit [lindex [wait] 3]
END
    return "${PIPESTATUS[0]}"
}
answer_migrate() {
    printf 'y\n%.0s' {1..11} | script -qefc "$build/tools/baton/baton migrate mail --config $work/baton.xml" "$work/last"
}

# No folder, interface or pool has the name that SmarterMail's documentation uses.
existing_mail() {
    change 'local P = [[D:\Apps\SmarterMail\Service]]
        lab.shares[ [[\\NAS01\SmarterMail]] ].files = {}
        for i, host in ipairs(lab.list) do
            local service = host.services.MailService
            host.nlb.interface, host.pools = "Ethernet " .. i, { ["Web Mail"] = "Started" }
            host.bindings, service.start = { "*:80:mail.example.org" }, "Automatic"
            service.path, service.status = P .. [[\MailService.exe]], "Running"
            table.remove(host.ports, 2)
            lab.fill(host, { [P .. [[\failoverConfig.xml]] ] = "<f><IsEnabled>False</IsEnabled></f>",
                [P .. [[\domainlist.xml]] ] = [[<d><domain path="E:\Mail\Domains\a.test"/></d>]],
                [ [[E:\Mail\Domains\a.test\1.grp]] ] = "mail" })
        end'
    require "1: baton new, on a terminal" answer_new
    [ -z "${BATON_TEST_SHOW:-}" ] || cat "$work/last"
    ok "baton new names the cluster and the interfaces" printed "127.0.0.100/8 Ethernet 1, 127.0.0.100/8 Ethernet 2"
    ok "baton new names the IIS site" printed "the IIS site SmarterMail in the application pool Web Mail"
    ok "baton new suggests baton migrate" printed "baton migrate mail"
    ok "the nodes have their computers' names" has '<node name="server02" address="127.0.0.3"'
    ok "no password is in the configuration" not has 'pa ss'
    ok "the standby is stopped, and only the old server starts at boot" is 'local one, two = lab.server01.services.MailService,
        lab.server02.services.MailService lab.two = nil return one.status .. one.start .. two.status .. two.start' RunningAutomaticStoppedManual
    start_batond
    ok "the status names the next step" wait_for status_is '.headline.advice == "Next: baton migrate mail"'
    ok "nothing moves" not run_baton failover mail
    change 'lab.power_off(lab.server01) lab.power_on(lab.server01)'
    ok "the old server starts as before" wait_for is 'return lab.server01.services.MailService.status' Running
    change 'lab.server01.nlb.state, lab.server02.faults["start-service"] = "Started", "denied"'
    ok "a migration fails after the switch" not answer_migrate
    ok "the old server still starts at boot" is 'return lab.server01.services.MailService.start' Automatic
    change 'lab.server02.faults, lab.log, lab.server02.delays.pool_cancel_request = {}, {}, 3600'
    require "2: baton migrate does not wait for a pool that stops" answer_migrate
    ok "migrate says that batond has the group" printed "batond guards mail now"
    ok "the new downtime is asked for" printed "Inform your users, then confirm"
    ok "the standby has run for its licence" has_changed "server02: service MailService Running"
    change 'lab.server02.stops_at, lab.server02.delays.pool_cancel_request = 0, 0'
    require "3: batond guards the pair" wait_for is_guarded server01
    ok "the watcher is armed" wait_for status_is 'any(.nodes[].probes[]; .name == "watcher" and (.detail | test("^armed")))'
    change 'lab.power_off(lab.server01)'
    ok "a dead server is replaced" wait_for serves server02
}

finished_pair() {
    echo wrong >"$work/wrong"
    password=$work/wrong ok "a refused account gets advice about UAC" refuses LocalAccountTokenFilterPolicy
    ok "the refused account is tried only once" is 'return #lab.refusals' 1
    change 'lab.server02.nlb.state = "Started"'
    ok "two started NLB nodes are refused" refuses "On the standby, run: Stop-NlbClusterNode"
    change 'lab.server02.nlb.state, lab.server02.nlb.initial = "Stopped", "Started"
        lab.server02.services.MailService.start = "Automatic"'
    ok "a failed check aborts baton new" refuses "-InitialHostState Stopped" --take-over "${share_login[@]}"
    ok "the configuration is rolled back" left_nothing
    ok "the changes on the server are rolled back" is 'return lab.server02.services.MailService.start' Automatic
    change 'lab.server02.nlb.initial = "Stopped"'
    start_batond
    require "batond runs" wait_for test -S "$work/control.sock"
    ok "a pair that works needs only the servers and the accounts" new --take-over "${share_login[@]}"
    ok "the pair is ready for a failover" printed "mail is ready for a failover"
    ok "the group uses the share from failoverConfig.xml" has '<share path="\\NAS01\SmarterMail" user="NAS01\mail"'
    ok "nothing was touched" changes_are ""
    ok "a second group for it is refused" refuses "already manages MailService on server01" second
}

any_service() {
    change 'lab.delays.address_check = 3
        for i, host in ipairs(lab.list) do
            host.nlb.address, host.nlb.state, host.pools, host.nlb.interface = nil, "Stopped", {}, "Ethernet"
            host.services = { ["MSSQL$ERP"] = { status = i == 1 and "Running" or "Stopped", start = "Automatic",
                display = "SQL Server (ERP)", path = [["C:\Program Files\SQL\sqlservr.exe" -sERP]] } }
            host.ports = { { address = "0.0.0.0", port = 1433, service = "MSSQL$ERP" } }
        end'
    start_batond
    require "batond runs" wait_for test -S "$work/control.sock"
    ok "an unknown service is refused" refuses "server01 has no service Nothing" --unit Nothing
    ok "its data is not taken to be nowhere" refuses "Answer with --share" --unit 'SQL Server (ERP)' --address 127.0.0.100 --take-over
    require "any service, without NLB" new --unit 'SQL Server (ERP)' --address 127.0.0.100 --take-over --share none
    ok "the group has an <address> resource, as on Linux" has '<address ip="127.0.0.100/8" interface="Ethernet"/>'
    ok "the group has the service and its port, with the banner that the model sends" \
        has '<service name="MSSQL$ERP" port="1433" expect="220"/>'
    ok "a drill" run_baton drill MSSQL --wait
    change 'lab.log, lab.server01.faults["start-service"] = {}, "denied" lab.crash(lab.server01, "MSSQL$ERP")'
    ok "a service that can't be restarted moves, with its address" wait_for has_changed \
        "server01: address 127.0.0.100 removed.*server02: address 127.0.0.100/8 added; server02: service MSSQL.ERP Running"
}

hyper_v() {
    local options=(--take-over "${share_login[@]}" --fence hyper-v --set host=127.0.0.4 --set user=baton
        --set "server02/vm=Bob's <2>" --fence-password-file "$password")
    change 'lab.two_vm = { name = "Bob\39s <2>", state = "Off", guest = "server02" }
        lab.hv01.vms = { { name = "server01", state = "Running", guest = "server01" }, lab.two_vm }'
    start_batond
    require "batond runs" wait_for test -S "$work/control.sock"
    ok "a virtual machine that is off is refused" refuses "the fence does not work for server02" "${options[@]}"
    change 'lab.two_vm.state = "Running"'
    ok "so is an unknown one" refuses "the fence does not work for server01" "${options[@]}" --set server01/vm=nosuch
    echo wrong >"$work/wrong"
    ok "and a wrong password" refuses "the account baton is refused" "${options[@]}" --fence-password-file "$work/wrong"
    ok "... and nothing is left" left_nothing
    require "baton new sets up the Hyper-V fence" new "${options[@]}"
    ok "... and names its drill" printed "baton drill mail --fence"
    ok "a repetition" new "${options[@]}"
    ok "... changes nothing" printed "Nothing was changed"
    change 'lab.log, lab.server01.faults.down = {}, true'
    ok "a silent server is turned off, and replaced" wait_for has_changed \
        "hv01: vm server01 Off.*server02: service MailService Running"
}

# Runs the commands that baton new has printed last, as an administrator at the server's console.
paste_on() { # SERVER
    local commands own other
    own=$(sed -n 's/.*# OWN_INTERFACE stands for //p' "$work/last" | tail -n 1)
    other=$(sed -n 's/.*# OTHER_INTERFACE stands for //p' "$work/last" | tail -n 1)
    commands=$(sed -n '/paste this/,$ s/^      //p' "$work/last" |
        sed "/^#/d; s/OWN_INTERFACE/$own/; s/OTHER_INTERFACE/$other/; s/^Start-Sleep.*/Start-Sleep 1/" | paste -sd ';')
    change "lab.$1.at_console = true"
    run_on "$1" "powershell -Command \"\$ErrorActionPreference = 'Stop'; $commands\"" && change "lab.$1.at_console = nil"
}
nlb_is() { is "local n = lab.$1.nlb return table.concat({ n.address, n.mode, n.rule, n.initial, n.priority, n.state }, ' ')" "$2"; }

new_cluster() {
    local options=(--address 127.0.0.100 --take-over "${share_login[@]}")
    change 'for _, host in ipairs(lab.list) do host.nlb.address, host.nlb.state, host.nlb.feature = nil, "Stopped", "Available" end
        lab.server01.nlb.interface = "vEthernet (WAN)"
        lab.server02.nlb.interface, lab.server02.nlb.needs_reboot = "LAN 2", true
        lab.server01.delays.nlb_binding, lab.server01.delays.convergence, lab.server02.dhcp = 6, 2, true'
    ok "the cluster is offered, and --yes is not enough" refuses "Answer with --nlb yes or --nlb no" "${options[@]}"
    options+=(--nlb yes)
    ok "DHCP is not turned off" refuses "on server02: LAN 2 uses DHCP" "${options[@]}"
    change 'lab.server02.dhcp = nil'
    ok "a dry run" new "${options[@]}" --dry-run
    ok "the plan has the commands" printed "New-NlbCluster -InterfaceName OWN_INTERFACE -ClusterPrimaryIP 127.0.0.100 -SubnetMask 255.0.0.0"
    ok "and the warning" printed "NETWORK IS INTERRUPTED"
    ok "nothing was touched" changes_are ""

    ok "a reboot is left to the administrator" refuses "Restart-Computer" "${options[@]}"
    change 'lab.power_off(lab.server02) lab.power_on(lab.server02) lab.server01.faults["set-nlbclusternode"] = "denied"'
    ok "a command fails" refuses "can't create the cluster on server01: Access is denied" "${options[@]}"
    ok "no half-made cluster is left" is 'return lab.server01.nlb.address' nil
    change 'lab.server01.faults = {}'
    ok "the second hop is left to the administrator" refuses "-NewNodeName 127.0.0.3 -NewNodeInterface OWN_INTERFACE" "${options[@]}"
    ok "the cluster is as in the document" nlb_is server01 "127.0.0.100 MULTICAST Single Stopped 1 Started"
    ok "no task is left" is 'return next(lab.server01.tasks) or next(lab.server02.tasks)' nil
    change 'lab.log = {}'
    ok "a repetition asks again" refuses "Add-NlbClusterNode -HostName 127.0.0.2 -InterfaceName OTHER_INTERFACE" "${options[@]}"
    ok "and leaves the cluster alone" changes_are ""
    require "the printed commands work" paste_on server02
    ok "server02 has joined" nlb_is server02 "127.0.0.100 MULTICAST Single Stopped 2 Stopped"
    start_batond
    require "batond runs" wait_for test -S "$work/control.sock"
    ok "the pair is guarded" new "${options[@]}"
}

$part
ok "the service never ran on both" never_two
finish
