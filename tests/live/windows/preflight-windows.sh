#!/bin/bash
# baton preflight and baton cluster on two modelled Windows hosts with policies/smartermail-nlb.lua: each
# check once as it should be, and once not.
set -u
build=${1:-build}
build=$(cd "$build" && pwd) || exit 1
top=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/live/support/windows-hosts
. "$top/tests/live/support/windows-hosts"
missing=$(hosts_missing)
[ -z "$missing" ] || { echo "skipped: $missing"; exit 77; }
work=$(mktemp -d "${TMPDIR:-/tmp}/preflight-XXXXXX") || exit 1
chmod 755 "$work"
passed=0 failed=0
clean() {
    hosts_stop
    rm -rf "$work"
}
trap clean EXIT
ok() { # WHAT COMMAND...
    local what=$1
    shift
    if "$@" >"$work/said" 2>&1; then passed=$((passed + 1)); else
        failed=$((failed + 1))
        printf 'FAILED: %s\n' "$what"
        tail -n 40 "$work/said"
    fi
}
hosts_start || { echo "the lab does not start"; exit 1; }

mkdir -p "$work/hooks" "$work/state"
cp -R "$top/lua" "$work/lua" && cp "$top/policies/smartermail-nlb.lua" "$work/" && chmod -R go-w "$work/lua" "$work"/*.lua
cat >"$work/baton.xml" <<END
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/><log to="stderr"/>
  $(hosts_secrets)
  <group name="mail">
    <resources><address ip="127.0.0.100/8"/></resources><share path="\\\\NAS01\\SmarterMail" $hosts_share_login/>
    <policy file="$work/smartermail-nlb.lua"><set name="licence_until" value="2099-12-31"/></policy>
    $(hosts_nodes)
  </group>
</baton>
END

preflight() { timeout 120 "$build/tools/baton/baton" preflight --config "$work/baton.xml" "$@"; }
look() { # looked at anew; what was found is in result.json
    preflight --json >"$work/result.json" 2>"$work/error"
    echo "ended with $?" >>"$work/error"
}
is() { # OUTCOME NAME NODE [DETAIL]: NODE "": of the group
    local node='null' found
    [ -z "$3" ] || node="\"$3\""
    found=$(jq -r --arg name "$2" --argjson node "$node" \
        '.groups[0].checks[] | select(.name == $name and .node == $node) | "\(.outcome): \(.detail) \(.advice // "")"' "$work/result.json")
    [[ $found == "$1: "*"${4:-}"* ]] || { echo "$2 on $3 is '$found', not $1: ${4:-}"; cat "$work/error"; return 1; }
}
red() { # NAME NODE DETAIL: so, with words and advice
    is fail "$1" "$2" "$3" && [ -n "$(jq -r --arg name "$1" '.groups[0].checks[] |
        select(.name == $name and .outcome == "fail") | .advice // ""' "$work/result.json")" ]
}

# ---- As it should be -----------------------------------------------------------------------
ok "the hosts are as the document wants them" hosts_as_documented
look
for name in ways reached clock share nlb-state nlb-mode nlb-address nlb-rules nlb-initial nlb-priority autostart account \
    remoting iis ports failover-config; do
    ok "$name on server01" is ok $name server01
    ok "$name on server02" is ok $name server02
done
for name in servers addresses share-same fence licence failover-same paths; do
    ok "$name" is ok $name ""
done
ok "it begins with the way in" [ "$(jq -r '.groups[0].checks[0].name' "$work/result.json")" = ways ]
ok "and says how" is ok reached server01 'by NTLM, encrypted, on port '"$port"'; as SERVER01\baton; PowerShell 5.1'
ok "nothing of Baton's stays on the share" [ "$(lua 'local n = {} for name in pairs(lab.shares["\\\\NAS01\\SmarterMail"].files) do
    if name:find "baton" then n[#n + 1] = name end end return table.concat(n, " ")')" = "" ]
ok "nothing of the hosts was changed" [ "$(lua 'local n = {} for _, l in ipairs(lab.log) do
    if not l:find "powershell" then n[#n + 1] = l end end return table.concat(n, "; ")')" = "" ]

# ---- What a host does not say ----------------------------------------------------------------
# Each property that a script reads is taken away in turn. Then some check can't say, and names it.
# The state of an NLB node has a text to fall back on; `baton cluster` asks for the pool.
lacks() { # CLASS: PROPERTY
    local found
    lua "lab.take_away [[$1]]" >/dev/null
    look
    "$build/tools/baton/baton" cluster --config "$work/baton.xml" --json >"$work/cluster.json" 2>>"$work/error"
    lua 'lab.take_away(nil)' >/dev/null
    found=$(jq -r '.groups[0].checks[] | select(.outcome != "ok" and .name != "explored" and .name != "drill") |
        "\(.outcome): \(.detail)"' "$work/result.json"
        jq -r '.groups[0].servers[].columns[] | select(.value | contains("can")) | "unknown: \(.value)"' "$work/cluster.json")
    echo "$found"
    [[ $1 == *nodestatuscode ]] && { [ -z "$found" ]; return; }
    [ -n "$found" ] && ! grep -viF "unknown: can't say: the host has no ${1#*: } of " <<<"$found"
}
"$build/tools/baton/baton" cluster --config "$work/baton.xml" >/dev/null
mapfile -t properties < <(lua 'return lab.properties()')
ok "scripts have read ${#properties[@]} properties" [ ${#properties[@]} -ge 27 ]
for property in "${properties[@]}"; do ok "without $property" lacks "$property"; done

# ---- The states of an NLB node, in any language and by any numbers ---------------------------
for host in 'language = "de"' 'nlb.own_numbers = true'; do
    lua "lab.server02.$host" >/dev/null
    for state in 'Stopped ok is stopped' 'Started ok is started' 'Suspended ok Resume-NlbClusterNode' \
        'Converging fail nlb.exe query' 'Draining fail Stop-NlbClusterNode ends the drain' 'Misconfigured fail Host Properties'; do
        read -r name outcome words <<<"$state"
        lua "lab.server02.nlb.state = '$name'" >/dev/null
        look
        ok "$name with $host" is "$outcome" nlb-state server02 "$words"
    done
done
lua 'lab.server02.language, lab.server02.nlb.own_numbers, lab.server02.nlb.state = nil, nil, "Stopped"
    lab.server02.nlb.name = "SERVER02.Example.org"' >/dev/null

# ---- A report for those who have no such server ------------------------------------------------
ok "a report is written" "$build/tools/baton/baton" support "$work/report.txt" --config "$work/baton.xml"
for words in 'baton 0.' 'PowerShell 5.1' "Get-NlbClusterNode -HostName" 'name node2.zone1.example' 'rule 0-65535 Single'; do
    ok "it has $words" grep -qF "$words" "$work/report.txt"
done
ok "and no name, address, secret or content of a file" \
    bash -c '! grep -iE "server0|nas01|example[\\.][a-z]|127\.0|d\.test|ss.w|are \\$|PD94bWw|PGQ\+" "$0"' "$work/report.txt"
lua 'lab.server02.nlb.name = "server02.example.org"' >/dev/null

# The same group, by what SmarterMail says of itself.
cp "$work/baton.xml" "$work/own.xml"
lua 'return lab.file(lab.server01, [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]])' \
    >"$work/failoverConfig.xml"
sed -i "s,<resources>.*,<smartermail failover-config='failoverConfig.xml'/>," "$work/baton.xml"
look
ok "the share is a second hop" red share server01 "Add the share's own user= and password= to <share>"
lua 'lab.shares["\\\\NAS01\\SmarterMail"].delegated = true' >/dev/null
look
for name in failover-config share; do ok "$name, by failoverConfig.xml" is ok $name server01; done
ok "paths, by failoverConfig.xml" is ok paths ""
mv "$work/own.xml" "$work/baton.xml"

# One path, written otherwise.
ok "another case, and a backslash at the end" lua 'for _, host in pairs(lab.hosts) do
    local path = [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]]
    lab.fill(host, { [path] = lab.file(host, path):gsub([[\\NAS01\SmarterMail\Service]], [[\\nas01\SMARTERMAIL\service\]]) }) end'
look
ok "is the same share" is ok failover-config server01

# A domain whose mail only server01 has.
ok "a domain on a disk of its own" lua 'lab.fill(lab.server01, {
    [ [[\\NAS01\SmarterMail\Service\mailconfig.xml]] ] = [[<c><!-- E:\old --><d path="D:\More (2)\b.test"/></c>]] })'
look
ok "is named" red paths "" 'on a server'"'"'s own disk: D:\More (2)\b.test bring the data to \\NAS01\SmarterMail'
sed -i 's,<set name="licence_until",<set name="local_paths" value="d:/more (2)"/>&,' "$work/baton.xml"
look
ok "unless each server has its own" is ok paths ""

# What to do about a server that Baton can't enter is about that, and about nothing else.
cp "$work/baton.xml" "$work/own.xml"
enters_with() { # SED: server01's <winrm>, changed
    sed "/server01/ { $1 }" "$work/own.xml" >"$work/baton.xml"
    look
    advice=$(jq -r '.groups[0].checks[] | select(.name == "reached" and .node == "server01") | .advice // "none"' "$work/result.json")
}
enters_with 's/port="[^"]*"/port="'$((port + 1))'" fingerprint="'"$(printf '%064d' 0)"'"/'
ok "another fingerprint" is fail reached server01 "Correct host=, ca= or fingerprint= of its <winrm>"
enters_with 's/user="baton"/user="other"/'
ok "another account" is fail reached server01 "winrm: server01: the account other is refused: correct its <secret>"
ok "needs no more words" [ "$advice" = none ]
look
ok "and is tried once, however often it is asked" [ "$(lua 'return #lab.refusals')" = 1 ]
enters_with 's/port="[^"]*"/port="1"/'
ok "another port" is fail reached server01 "winrm: server01: port 1: connection refused"
ok "needs a listener" red ways server01 "1 (its port=): closed, 5985 (WinRM): "
ok "which one command makes" red ways server01 "on server01, in an elevated PowerShell: Enable-PSRemoting -Force"
lua 'lab.server02.faults.not_admin = true' >/dev/null
look
ok "no administrator" red reached server02 "SERVER02\\baton is not an administrator on server02, in an elevated"
lua 'lab.server02.faults = {}' >/dev/null
mv "$work/own.xml" "$work/baton.xml"

# ---- As it should not be, on server02 ------------------------------------------------------
ok "server02 is spoilt" lua 'local two = lab.server02
    two.nlb.mode, two.nlb.address, two.nlb.rule, two.nlb.initial, two.nlb.priority = "UNICAST", "127.0.0.99", "Multiple", "Started", 1
    two.services.MailService.start, two.services.MailService.account = "Automatic", "NT AUTHORITY\\LocalService"
    two.policy, two.bindings, two.clock = "Restricted", { "127.0.0.100:80:", "*:443:mail.example.org" }, 100.5
    two.ports = { { address = "127.0.0.3", port = 25 }, { address = "127.0.0.100", port = 110 } }'
ok "so are its files" lua 'local path = [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]]
    local text = lab.file(lab.server02, path)
    lab.fill(lab.server02, { [path] = text:gsub("127.0.0.100", "10.0.0.1") })
    lab.fill(lab.server01, {
        [ [[\\NAS01\SmarterMail\Service\domainlist.xml]] ] = [[<d><domain path="c:/SmarterMail/Domains/d.test"/></d>]] })'
look
ok "failoverConfig.xml has another address" red failover-config server02 "FailoverIPAddress 10.0.0.1 → 127.0.0.100"
ok "and is not the same" red failover-same "" "not as on server01: server02"
ok "a path is the old one" red paths "" "domainlist.xml 1"
ok "the clock is off" red clock server02 "+100."
ok "unicast" red nlb-mode server02 UNICAST
ok "another address" red nlb-address server02 "127.0.0.99, not 127.0.0.100"
ok "multiple hosts" red nlb-rules server02 "0-65535: Multiple"
ok "started after a boot" red nlb-initial server02 Started
ok "two of one priority" red nlb-priority server02 "1, not 2"
ok "what to type changes no other node" is fail nlb-priority server02 \
    "1, not 2 on server02: Get-NlbClusterNode -NodeName server02.example.org | Set-NlbClusterNode -HostPriority 2"
ok "starts by itself" red autostart server02 Auto
ok "an account that reaches nothing" red account server02 "LocalService can't access a network share"
ok "scripts are forbidden" red remoting server02 "Restricted"
ok "bound to all addresses" red iis server02 "bound to *:443:mail.example.org"
ok "a port on the server's own address" red ports server02 "bound to another address: 127.0.0.3:25"
ok "server01 is as it was" is ok nlb-mode server01
ok "it ends with 1" grep -q "ended with 1" "$work/error"

ok "no failoverConfig.xml, and one with a setting twice" lua '
    local path = [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service\failoverConfig.xml]]
    lab.server01.files[path:lower()] = nil
    lab.fill(lab.server02, { [path] = "<f><IsEnabled>True</IsEnabled><IsEnabled>False</IsEnabled></f>" })'
look
ok "it is not there" red failover-config server01 "is not there"
ok "nobody knows which is meant" red failover-config server02 IsEnabled

ok "the share is another one" lua 'local two = lab.server02
    two.faults.no_share = true
    lab.server01.ports[1].address = "0.0.0.0"
    lab.server01.services.MailService.account = "EXAMPLE\\other"
    lab.server02.nlb.mode, lab.server02.nlb.rule = "", ""'
look
ok "no share" red share server02 "network path"
ok "not the same share" is unknown share-same "" server02
ok "listens everywhere" red ports server01 "0.0.0.0:25"
ok "an account whose rights nobody sees" is unknown account server01 "no right of its own"
ok "nobody knows the mode" is unknown nlb-mode server02 "can't say: the host has no OperationMode"
ok "nor that of the ports" is unknown nlb-rules server02 "no FilteringMode of the port rule 0-65535"

ok "the machine's own account" lua 'lab.server01.services.MailService.account = "LocalSystem"
    lab.shares["\\\\NAS01\\SmarterMail"].access = { { "EXAMPLE\\SERVER01$", "FullControl" }, { "EXAMPLE\\smartermail", "Read" } }
    lab.server02.faults, lab.server02.services.MailService.account = {}, ".\\smartermail"'
look
ok "has a right" is ok account server01 'LocalSystem, by EXAMPLE\SERVER01$'
ok "a right to read is none to write" is unknown account server02
ok "everybody may" lua 'lab.shares["\\\\NAS01\\SmarterMail"].access = { { "Everyone", "Modify, Synchronize" } }'
look
ok "then the machine may" is ok account server01 "by Everyone"
ok "and any other" is ok account server02 "by Everyone"
ok "a German server" lua 'lab.server01.language = "de"'
look
ok "calls everybody by another name" is ok account server01 "by Jeder"
ok "everybody but" lua 'lab.shares["\\\\NAS01\\SmarterMail"].access = { { "Everyone", "Modify", "Deny" } }'
look
ok "not then" is unknown account server01

ok "server02 is spoilt further" lua 'lab.server02.faults = { down = true }
    table.remove(lab.server01.ports, 2)
    lab.server01.ports[1].address = "127.0.0.100"
    lab.server01.bindings = {}'
look
ok "server02 is out of reach" is fail reached server02 "Is it on, with WinRM running"
ok "and nothing else of it is known" is unknown nlb-initial server02
ok "a port is missing" red ports server01 "not bound to 127.0.0.100: 110"
ok "no site" red iis server01 "no site with the application pool SmarterMail is bound"

# Where sessions may not reach the share nothing is asked of it, and the rest is.
sed -i 's,<set name="licence_until",<set name="share_every" value="0"/>&,' "$work/baton.xml"
look
ok "no check asks for the share" [ "$(jq '[.groups[0].checks[].name] | map(select(. == "share" or . == "share-same" or
    . == "account" or . == "paths")) | length' "$work/result.json")" = 0 ]
ok "others are made" is ok nlb-mode server01

echo "$passed passed, $failed failed"
exit $((failed > 0))
