#!/bin/bash
# A real batond with policies/smartermail-nlb.lua against two modelled Windows hosts: what it does to
# them by WinRM, in which order, and what it leaves behind.
set -u
build=${1:-build}
build=$(cd "$build" && pwd) || exit 1
top=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/live/support/windows-hosts
. "$top/tests/live/support/windows-hosts"
missing=$(hosts_missing /usr/bin/python3)
[ -z "$missing" ] || { echo "skipped: $missing"; exit 77; }
work=$(mktemp -d "${TMPDIR:-/tmp}/nlb-XXXXXX") || exit 1
chmod 755 "$work"
passed=0 failed=0 batond='' greeter=''
clean() {
    [ -z "$batond" ] || kill -9 "$batond" 2>/dev/null
    [ -z "$greeter" ] || kill -9 "$greeter" 2>/dev/null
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
        tail -n 20 "$work/said" "$work/batond.log"
        lua 'return table.concat(lab.log, "\n")'
    fi
}
is() { [ "$(lua "$1")" = "$2" ] || { echo "$1: $(lua "$1") instead of $2"; return 1; }; }
wait_for() { # SECONDS COMMAND...
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -le $end ] || { "$@"; return 1; }
        sleep 0.1
    done
}
baton() { "$build/tools/baton/baton" "$1" --socket "$work/control.sock" "${@:2}"; }
state_is() { # HOLDER STATES
    baton status --json | jq -e --arg holder "$1" --arg states "$2" '.groups[0] |
        .active_node == $holder and ([.nodes[].state] | join(" ")) == $states and .move == null'
}

# ---- The hosts, and who clients reach ------------------------------------------------------
hosts_start || { echo "the lab does not start"; exit 1; }
smtp=$((port + 2))
hosts_greet $smtp

# ---- Baton ------------------------------------------------------------------------------------
mkdir -p "$work/hooks" "$work/state"
cp -R "$top/lua" "$work/lua" && cp "$top/policies/smartermail-nlb.lua" "$work/" && chmod -R go-w "$work/lua" "$work"/*.lua
cat >"$work/baton.xml" <<END
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/><log to="stderr"/>
  $(hosts_secrets)
  <group name="mail">
    <resources><address ip="127.0.0.100/8"/></resources><share path="\\\\NAS01\\SmarterMail" $hosts_share_login/><marks keep="no"/>
    <policy file="$work/smartermail-nlb.lua">
      <set name="smtp_port" value="$smtp"/>
      <set name="submission_port" value="0"/><set name="imap_port" value="0"/>
      <set name="pop3_port" value="0"/><set name="web_port" value="0"/>
      <set name="every" value="0.3"/><set name="timeout" value="1"/><set name="fall" value="2"/><set name="rise" value="1"/>
      <set name="deadline" value="4"/><set name="share_every" value="1"/><set name="settle" value="0.5"/><set name="restarts" value="0"/>
      <set name="failback" value="false"/><set name="look_deadline" value="3"/><set name="drain" value="0.03"/>
    </policy>
    $(hosts_nodes)
  </group>
</baton>
END
"$build/core/programs/batond/batond" --config "$work/baton.xml" </dev/null >"$work/batond.log" 2>&1 &
batond=$!

ok "what runs is adopted" wait_for 20 state_is server01 "Active Standby"
ok "nothing was touched" is 'local n = 0 for _, l in ipairs(lab.log) do n = n + (l:find "powershell" and 0 or 1) end return n' 0

ok "a planned move" timeout 60 "$build/tools/baton/baton" failover --socket "$work/control.sock" mail --to server02 --wait
ok "it ends with server02 serving" wait_for 20 state_is server02 "Standby Active"
ok "in the order of the document's scripts" is \
    'local o = {} for _, l in ipairs(lab.log) do if not l:find "powershell" then o[#o + 1] = l end end return table.concat(o, "; ")' \
    "server01: nlb Draining; server01: nlb Stopped; server01: pool SmarterMail Stopped; server01: service MailService Stopped; server02: nlb Started; server02: service MailService Running; server02: pool SmarterMail Started"
ok "clients reach server02" is 'return lab.serving()' server02

# Connections that last for an hour, a server that takes -Timeout for minutes, and one that was suspended.
lua 'lab.server02.nlb.connections_s, lab.server02.nlb.timeout_unit_s = 3600, 60
    lab.server01.nlb.state = "Suspended"' >/dev/null
ok "a move to a server whose NLB node is suspended" \
    timeout 60 "$build/tools/baton/baton" failover --socket "$work/control.sock" mail --to server01 --wait
ok "it is resumed, and serves" wait_for 20 state_is server01 "Active Standby"
ok "clients reach server01" is 'return lab.serving()' server01
lua 'lab.server01.nlb.drain_returns, lab.log = true, {}' >/dev/null
ok "and back, from one whose cmdlet does not wait for the drain" timeout 60 "$build/tools/baton/baton" failover --socket "$work/control.sock" mail --to server02 --wait
ok "it ends with server02 serving again" wait_for 20 state_is server02 "Standby Active"

lua 'lab.log = {} lab.server02.services.MailService.status = "Stopped"; lab.server02.faults["start-service"] = "denied"' >/dev/null
ok "the service dies and can't be started: server01 takes over" wait_for 40 state_is server01 "Active Standby"
lua 'lab.server02.faults = {}' >/dev/null

# The service hangs in StopPending and has a recovery action, and IIS needs an hour for the pool.
lua 'lab.log, lab.server01.faults["stop-service"], lab.server01.pool_stops_in = {}, "hung", 3600
    lab.server01.services.MailService.recovery_s = 0' >/dev/null
ok "server02 is a standby again" wait_for 40 state_is server01 "Active Standby"
ok "a move from a service that stays in StopPending" \
    timeout 60 "$build/tools/baton/baton" failover --socket "$work/control.sock" mail --to server02 --wait
ok "its process was killed" is 'return table.concat(lab.log):match "server01: process of MailService killed"' \
    "server01: process of MailService killed"
ok "Windows does not restart it, and the pool was not awaited" is 'local host = lab.server01
    return lab.serving() .. host.services.MailService.status .. host.pools.SmarterMail' server02StoppedStopping
lua 'lab.server01.faults, lab.server01.stops_at, lab.server01.pool_stops_in = {}, 0, nil' >/dev/null
ok "server01 is a standby again" wait_for 40 state_is server02 "Standby Active"
ok "a move to a server whose service is disabled" \
    timeout 60 "$build/tools/baton/baton" failover --socket "$work/control.sock" mail --to server01 --wait
ok "it serves" wait_for 20 state_is server01 "Active Standby"

lua 'lab.log = {} lab.server01.faults["stop-nlbclusternode"] = "hung"' >/dev/null
baton failover mail --to server02 >/dev/null
ok "a step that hangs is under way" wait_for 20 is 'return lab.server01.in_trouble' stop-nlbclusternode
lua 'lab.server01.faults = { down = true }' >/dev/null
ok "the host goes down in the middle: held, nothing is started" wait_for 60 bash -c \
    "'$build/tools/baton/baton' status --socket '$work/control.sock' --json | jq -e '.groups[0].blocked.kind // .groups[0].blocked | tostring | test(\"unconfirmed\")'"
ok "nobody else was started" is 'return lab.server02.nlb.state' Stopped
lua 'lab.server01.faults = {}' >/dev/null
ok "it comes back, and one serves" wait_for 60 is 'return lab.serving() ~= ""' true

kill -TERM "$batond"
ok "batond ends" wait_for 10 bash -c "! kill -0 $batond"
batond=''
ok "no shell is left on server01" is 'return lab.counts "server01"' "0 shells, 0 commands"
ok "no shell is left on server02" is 'return lab.counts "server02"' "0 shells, 0 commands"
ok "two never served" is 'return lab.two or "never"' never
echo "$passed passed, $failed failed"
exit $((failed > 0))
