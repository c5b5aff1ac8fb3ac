#!/bin/bash
# `baton simulate EVENT…` and the table of `baton policy check`, without a batond.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

refuses() { says "$@" && ! "$baton" "${@:2}" --json >output && jq -e .error.text output >/dev/null || fail "baton ${*:2} succeeds"; }
tell() { "$baton" simulate --json baton.xml "$@" | jq -c '.scenarios[0] // . | [.story, .outcome]'; }

says 'two example nodes' simulate "$root/policies/default.lua" crash server01
grep -q '^server02 serves, after an outage of ' output && [ "$(wc -l <output)" -le 17 ] || fail "no short story: $(cat output)"
! grep ' → ' output | grep -vE '\(default.lua:[0-9]+\)$' || fail "a change of state lacks its line"
[ "$(ls)" = $'output\nsecret.example' ] || fail "a what-if has written a file"

echo 'return policy { probes = { own = probe.exec { command = "true", on = "active" } } }' >own.lua
says '^server02 serves' simulate own.lua fail_probe server01 own
says 'server01 is unrepaired: the probe own still fails' simulate own.lua fail_probe server01 own --all
rm own.lua

mkdir hooks && HOOKS=$work/hooks configure_database
says 'still DOWN, because server01 is not confirmed stopped, and the group has no fence' simulate baton.xml crash server01
says '^server02 serves' simulate baton.xml crash server01 at 1m confirm-stopped server01
says 'server dies +still DOWN +needs a person' policy check "$policy" --config baton.xml
echo 'return scenario "dead" { at(9, crash "server01") }' >dead.lua
says 'still DOWN' simulate baton.xml dead.lua && lacks passed

sed -i 's,<gateway,<fence kind="hook"/><share path="/srv"/>&,' baton.xml
says 'its fence fails' simulate baton.xml crash server01
install -D /bin/false hooks/fence.d/10-switch && install -D /bin/false hooks/completed.d/20-mail && touch hooks/completed.d/30-off
says 'hook fence.d/10-switch' simulate baton.xml crash server01 && lacks 'fence-status|30-off'
grep -q 'hook completed.d/20-mail' output && grep -q 'server02  \$ systemctl start db.service' output || fail "$(cat output)"
says 'server dies +[0-9.]+ s +server02 takes over' policy check "$policy" --config baton.xml
grep -qE 'share hangs +still DOWN' output && grep -qE 'standby dies +none' output || fail "$(cat output)"

says 'Standby → FailingBack' simulate baton.xml crash server01 at 1.5m recover server01 --save saved.lua --html page.html
story=$(tell crash server01 at 90 recover server01)
[ "$story" = "$(tell saved.lua)" ] || fail "the saved scenario tells another story"
[ "$story" = "$(tell recover server01 at 90s crash server01 at 0)" ] || fail "a time may also follow its event"
says 'restart in place' simulate baton.xml fail-probe server01 service && lacks FailingBack
says '^server02 serves' simulate baton.xml maintenance server02 ends=5m at 5 crash server01
says 'No standby is ready' simulate baton.xml refuse_login server02
says 'server dies +still DOWN +the policy waits another' policy check "$policy" --config baton.xml --set fail_after=3600
says 'with no outage' simulate baton.xml cut controller server02 one_way=true
says ' probe +server01 service is inactive' simulate baton.xml crash server01 --all

refuses "no fault or event 'crsh'; there are: crash, hang, .*fail_probe" simulate baton.xml crsh server01
refuses "no node 'server09'; there are: server01, server02" simulate baton.xml crash server09
refuses 'The nodes are: server01, server02' simulate baton.xml crash
refuses "no probe 'smtp'; there are: .*service" simulate baton.xml fail_probe server01 smtp
refuses "no fault or event 'recovr'" simulate baton.xml crash server01 recovr server01
refuses 'write a time from now' simulate baton.xml at noon crash server01
refuses 'no node' simulate baton.xml crash '"), error("x'
refuses 'is an input file' simulate baton.xml crash server01 --save baton.xml

# The simulator does not know the commands of these functions.
configure - <<'END'
local function run(node, verb) return node:exec { command = { "/opt/app", verb } } end
return policy { resources = { require("resource").new { kind = "app", name = "app",
    start = function(node) return run(node, "up") end, stop = function(node) return run(node, "down") end,
    status = function(node) return run(node, "ping").ok and "running" or "stopped" end } } }
END
says 'server02  \$ /opt/app up' simulate baton.xml failover && lacks 'Warning|DOWN'
