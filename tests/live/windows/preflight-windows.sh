#!/bin/bash
# Tests baton preflight on two modelled Windows hosts with policies/smartermail-nlb.lua. Each check is made to pass once
# and to fail once.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
hosts_start && hosts_as_version_16 && hosts_configure && change 'lab.hurry() lab.open_ports()' || exit 1

red() { # NAME NODE DETAIL: the check fails, and has advice
    found fail "$1" "$2" "$3" && [ -n "$(jq -r --arg name "$1" '.groups[0].checks[] |
        select(.name == $name and .outcome == "fail") | .advice // ""' "$work/result.json")" ]
}

# ---- A correct setup -----------------------------------------------------------------------
preflight
for name in login reached clock share nlb-state nlb-control share-used nlb-mode nlb-address nlb-rules nlb-initial nlb-priority autostart account \
    remoting iis ports failover-config nlb-mask nlb-ports recovery edition probes version same-settings; do
    ok "$name on server01" found ok $name server01
    ok "$name on server02" found ok $name server02
done
for name in servers addresses share-same fence licence failover-same paths; do
    ok "$name" found ok $name ""
done
ok "the login check comes first" [ "$(jq -r '.groups[0].checks[0].name' "$work/result.json")" = login ]
ok "preflight describes the login method" found ok reached server01 'by NTLM, encrypted, on port '"$port"'; as SERVER01\baton; PowerShell 7.'
ok "no file of Baton stays on the share" [ "$(lua 'local n = {} for name in pairs(lab.shares["\\\\NAS01\\SmarterMail"].files) do
    if name:find "baton" then n[#n + 1] = name end end return table.concat(n, " ")')" = "" ]
ok "nothing of the hosts was changed" [ "$(lua 'local n = {} for _, l in ipairs(lab.log) do
    if not l:find "powershell" then n[#n + 1] = l end end return table.concat(n, "; ")')" = "" ]

# ---- Missing properties ----------------------------------------------------------------------
# A property that a real host lacks is empty, without an error. The check must then be unknown, and name the property.
lacks() { # CLASS:PROPERTY:CHECK…
    local one class property name
    for one; do change "lab.lacks['$(sed 's/:[^:]*$//; s/:/: /' <<<"$one")'] = true"; done
    preflight
    for one; do
        IFS=: read -r class property name <<<"$one"
        ok "$class without $property" found unknown "$name" server01 "Windows reports no $property of "
    done
    change 'for key in pairs(lab.lacks) do lab.lacks[key] = nil end'
}
lacks "an NLB node:ClusterModeOnStart:nlb-initial" "an NLB node:HostPriority:nlb-priority" "a service:StartMode:autostart" \
    "an NLB cluster:MulticastSupportEnabled:nlb-mode" "an NLB port rule:FilteringMode:nlb-rules" \
    "a binding:bindingInformation:iis" "a listener:LocalAddress:ports"
lacks "an NLB node:StatusCode:nlb-state" "an NLB port rule:StartPort:nlb-ports" "a web site:applicationPool:iis" \
    "a service:State:ports"

# ---- Custom node and interface names -----------------------------------------------------------
cp "$work/baton.xml" "$work/own.xml"
sed -i 's/"server01"/"primary"/; s/"server02"/"standby"/' "$work/baton.xml"
change 'lab.server01.nlb.interface, lab.server02.nlb.interface = "Ethernet0", "LAN"'
preflight
ok "neither nodes nor interfaces need particular names" all_pass
hosts_configure interface=Ethernet0
preflight
ok "a wrong interface is corrected" red nlb-state server02 '<set name="interface" value="LAN"/>'
change 'lab.server01.nlb.interface, lab.server02.nlb.interface = "WAN", "WAN"'
mv "$work/own.xml" "$work/baton.xml"

# ---- NLB node states -------------------------------------------------------------------------
for state in 'Started ok is started' 'Suspended ok Baton resumes it' 'Converging fail nlb.exe query' \
    'Draining fail Stop-NlbClusterNode ends the drain' 'Misconfigured fail Host Properties'; do
    read -r name outcome words <<<"$state"
    change "lab.server02.nlb.state = '$name'"
    preflight
    ok "$name" found "$outcome" nlb-state server02 "$words"
done
change 'lab.server02.nlb.state = "Stopped"'

# ---- The standby is compared with the active node ----------------------------------------------
change 'local one, two = lab.server01, lab.server02
    two.services.MailService.account, two.services.MailService.version = "LocalSystem", "17.0"
    one.bindings, one.certificate = { "127.0.0.100:80:", "127.0.0.100:443:" }, "AB12"
    two.bindings = one.bindings'
preflight
ok "an update has reset the account" red account server02 'of MailService is LocalSystem here, but EXAMPLE\smartermail on server01'
ok "another version" red version server02 "is 17.0 here, but 16.3.6989.16341 on server01"
ok "only the active node has the certificate" red same-settings server02 "*:443: is present without a certificate here"
change 'local one, two = lab.server01, lab.server02
    one.services.MailService.account, two.services.MailService.account = [[.\Mail]], [[SERVER02\mail]]
    two.services.MailService.version, two.certificate = one.services.MailService.version, "AB12"'
preflight
ok "a local account has the same name" all_pass
change 'lab.server02.pool_user, lab.server02.nlb.ranges = [[EXAMPLE\web]], { { 0, 1000 } }'
preflight
ok "another pool identity" red account server02 'the pool SmarterMail is EXAMPLE\web here, but NetworkService'
ok "other port rules" red same-settings server02 "0-1000 Single Both here, but 0-65535"
change 'for _, host in ipairs(lab.list) do
    host.services.MailService.account, host.bindings, host.pool_user, host.nlb.ranges = [[EXAMPLE\smartermail]] end'

# ---- A share user without a domain -------------------------------------------------------------
sed -i 's/user="NAS01\\mail"/user="mail"/' "$work/baton.xml"
preflight
ok "it is an account of the file server" all_pass
change 'local share = select(2, next(lab.shares)) share.user, share.takes_bare_names = "mail", true'
preflight
ok "or one that the file server finds by itself" all_pass
change 'select(2, next(lab.shares)).user, lab.refusals = [[NAS01\mail]], {}'
hosts_configure

# ---- The anonymised support report -------------------------------------------------------------
ok "a report is written" "$build/tools/baton/baton" preflight --report "$work/report.txt" --config "$work/baton.xml"
for words in "$("$build/tools/baton/baton" --version)" 'PowerShell 7.' "Get-NlbInstance Node" 'computer node2' 'mode Multicast' 'rule 0-65535 Single'; do
    ok "the report has $words" grep -qF "$words" "$work/report.txt"
done
ok "and no name, address, secret or content of a file" \
    not grep -iE 'server0|nas01|example[\.][a-z]|127\.0|d\.test|ss.w|are \$|PD94bWw|PGQ\+' "$work/report.txt"

# The same group, configured from SmarterMail's failoverConfig.xml.
cp "$work/baton.xml" "$work/own.xml"
lua 'return lab.file(lab.server01, [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]])' \
    >"$work/failoverConfig.xml"
sed -i "s,<resources>.*,<smartermail failover-config='failoverConfig.xml'/>," "$work/baton.xml"
preflight
ok "the share is a second hop" red share server01 "Add the share's own user= and password= to <share>"
lua 'lab.shares["\\\\NAS01\\SmarterMail"].delegated = true' >/dev/null
preflight
for name in failover-config share; do ok "$name, by failoverConfig.xml" found ok $name server01; done
ok "paths, by failoverConfig.xml" found ok paths ""
mv "$work/own.xml" "$work/baton.xml"

# The same path in a different spelling.
ok "another case, and a backslash at the end" lua 'for _, host in pairs(lab.hosts) do
    local path = [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]]
    lab.fill(host, { [path] = lab.file(host, path):gsub([[\\NAS01\SmarterMail\Service]], [[\\nas01\SMARTERMAIL\service\]]) }) end'
preflight
ok "the differently spelt path is the same share" found ok failover-config server01

# A domain whose mail only server01 has.
ok "a domain on a disk of its own" lua 'lab.fill(lab.server01, {
    [ [[\\NAS01\SmarterMail\Service\mailconfig.xml]] ] = [[<c><!-- E:\old --><d path="D:\More (2)\b.test"/></c>]] })'
preflight
ok "preflight names the local path" red paths "" 'paths on a local disk, not on the share: D:\More (2)\b.test move the data to \\NAS01\SmarterMail'
sed -i 's,<set name="licence_until",<set name="local_paths" value="d:/more (2)"/>&,' "$work/baton.xml"
preflight
ok "a path in local_paths is accepted" found ok paths ""

# If Baton can't log in to a server, the advice must address the actual cause only.
cp "$work/baton.xml" "$work/own.xml"
enters_with() { # SED_SCRIPT: edits server01's <winrm>, then runs preflight
    sed "/server01/ { $1 }" "$work/own.xml" >"$work/baton.xml"
    preflight
}
enters_with 's/port="[^"]*"/port="'$((port + 1))'" fingerprint="'"$(printf '%064d' 0)"'"/'
ok "a wrong fingerprint" found fail reached server01 "Correct host=, ca= or fingerprint= of the node's <winrm>"
enters_with 's/user="baton"/user="other"/'
ok "a refused account" found fail reached server01 "winrm: server01: the account other is refused: correct its <secret>"
ok "the advice for a refused account mentions UAC" found fail reached server01 "LocalAccountTokenFilterPolicy -Value 1"
preflight
ok "a refused account is tried only once" [ "$(lua 'return #lab.refusals')" = 1 ]
enters_with 's/port="[^"]*"/port="1"/'
ok "a closed port" found fail reached server01 "winrm: server01: port 1: connection refused"
ok "the login check lists the closed port" red login server01 "1 (configured port): closed, 5985 (WinRM): "
ok "the advice for a closed port is Enable-PSRemoting" red login server01 "on server01, in an elevated PowerShell: Enable-PSRemoting -Force"
lua 'lab.server02.faults.not_admin = true' >/dev/null
preflight
ok "a local account that UAC filters" red reached server02 "UAC filters local accounts on server02, in an elevated PowerShell: New-ItemProperty"
change 'lab.server02.account_domain, lab.server01.faults.version = "EXAMPLE", "4.0"'
cp "$work/own.xml" "$work/baton.xml"
preflight
ok "no administrator" red reached server02 "EXAMPLE\\baton is not an administrator on server02, in an elevated"
ok "an old PowerShell" found fail reached server01 "older than version 5.1"
change 'lab.server01.faults = {}'
lua 'lab.server02.faults = {}' >/dev/null
mv "$work/own.xml" "$work/baton.xml"

# ---- An incorrect setup on server02 --------------------------------------------------------
ok "server02 is misconfigured" lua 'local two = lab.server02
    two.nlb.mode, two.nlb.address, two.nlb.rule, two.nlb.initial, two.nlb.priority = "UNICAST", "127.0.0.99", "Multiple", "Started", 1
    two.services.MailService.start = "Automatic"
    two.policy, two.bindings, two.clock = "Restricted", { "127.0.0.100:80:", "127.0.0.3:443:mail.example.org" }, 100.5
    two.nlb.mask, two.nlb.ranges = "255.255.255.0", { { 0, 464 }, { 587, 993 }, { 995, 995, mode = "Disabled" } }
    two.services.MailService.recovery_s, two.services.MailService.recovery = 60, 2
    lab.server01.services.MailService.recovery_s = 60
    two.settings[ [[SOFTWARE\Microsoft\Windows NT\CurrentVersion\InstallationType]] ] = "Server Core"
    two.ports = { { address = "127.0.0.3", port = 25 }, { address = "127.0.0.100", port = 110 }, { address = "0.0.0.0", port = 993 } }'
ok "the files of server02 are misconfigured" lua 'local path = [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]]
    local text = lab.file(lab.server02, path)
    lab.fill(lab.server02, { [path] = text:gsub("127.0.0.100", "10.0.0.1") })
    lab.fill(lab.server01, {
        [ [[\\NAS01\SmarterMail\Service\domainlist.xml]] ] = [[<d><domain path="c:/SmarterMail/Domains/d.test"/></d>]] })'
preflight
ok "failoverConfig.xml has another address" red failover-config server02 "FailoverIPAddress 10.0.0.1 → 127.0.0.100"
ok "the two failoverConfig.xml differ" red failover-same "" "not as on server01: server02"
ok "a path is the old one" red paths "" "domainlist.xml 1"
ok "the clock is off" red clock server02 "+100."
ok "unicast" red nlb-mode server02 Unicast
ok "another address" red nlb-address server02 "127.0.0.99, not 127.0.0.100"
ok "multiple hosts" red nlb-rules server02 "0-464: Multiple"
ok "another mask" red nlb-mask server02 "127.0.0.99 has the subnet mask 255.255.255.0, but the server has 255.0.0.0"
ok "ports without a rule" red nlb-ports server02 "no rule passes TCP port 465, 995"
ok "Server Core" red edition server02 "Server Core"
ok "a recovery action that reboots" red recovery server02 'sc.exe failure "MailService" reset= 0'
ok "a recovery action that restarts the service is named" found ok recovery server01 "Baton disables it"
ok "started after a boot" red nlb-initial server02 Started
ok "two of one priority" red nlb-priority server02 "1, not 2"
ok "the advised command changes no other node" found fail nlb-priority server02 \
    "1, not 2 on server02: Set-NlbClusterNode -InterfaceName 'WAN' -HostPriority 2"
ok "the service starts at boot" red autostart server02 Auto
ok "scripts are forbidden" red remoting server02 "Restricted"
ok "bound to the server's own address" red iis server02 "bound to 127.0.0.3:443:mail.example.org"
ok "a port on the server's own address" red ports server02 "bound to another address: 0.0.0.0:993, 127.0.0.3:25"
ok "server01 is as it was" found ok nlb-mode server01
ok "preflight exits with 1" eval 'preflight; [ $? = 1 ]'

ok "no failoverConfig.xml, and one with a setting twice" lua '
    local path = [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]]
    lab.server01.files[path:lower()] = nil
    lab.fill(lab.server02, { [path] = "<f><IsEnabled>True</IsEnabled><IsEnabled>False</IsEnabled></f>" })'
preflight
ok "a missing failoverConfig.xml fails" red failover-config server01 "does not exist"
ok "a duplicate setting fails" red failover-config server02 IsEnabled

ok "the share is another one" lua 'local two = lab.server02
    two.faults.no_share = true
    lab.server01.ports[1].address = "0.0.0.0"
    lab.server02.ports = {}'
preflight
ok "no share" red share server02 "network path"
ok "not the same share" found unknown share-same "" server02
ok "listens everywhere" red ports server01 "0.0.0.0:25"

ok "server02 goes down" lua 'lab.server02.faults = { down = true }
    table.remove(lab.server01.ports, 2)
    lab.server01.ports[1].address = "127.0.0.100"
    lab.server01.bindings = {}'
preflight
ok "server02 is out of reach" found fail reached server02 "Check that the server is up, WinRM is running"
ok "server02's other checks are unknown" found unknown nlb-initial server02
ok "a port is missing" red ports server01 "not bound to 127.0.0.100: 110"
ok "no site" red iis server01 "no IIS site in the application pool SmarterMail has a binding"

# With share_every=0, the checks that access the share are skipped, and the others still run.
sed -i 's,<set name="licence_until",<set name="share_every" value="0"/>&,' "$work/baton.xml"
preflight
ok "no check accesses the share" [ "$(jq '[.groups[0].checks[].name] | map(select(. == "share" or . == "share-same" or
    . == "paths")) | length' "$work/result.json")" = 0 ]
ok "the other checks still run" found ok nlb-mode server01

with_probes() { # LUA: fields of a policy
    echo "return policy { resources = { require('windows').service { 'MailService' } }, $1 }" >"$work/policies/own.lua"
    sed -i '/<set /d; s,smartermail-nlb.lua,own.lua,; s,<resources>.*</resources>,,' "$work/baton.xml"
    preflight
}
with_probes 'probes = { extra = probe.tcp { port = 9, warn_only = true } }'
ok "a probe that only warns does not fail the check" found ok probes server01 "did not pass: extra"
with_probes 'probes = { slow = probe.custom { timeout = 0.2, run = function() sleep(5) return true end } }'
ok "a probe has its timeout, as in batond" found unknown probes server01 "slow: timed out"

finish
