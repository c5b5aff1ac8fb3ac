#!/bin/bash
# `baton policy check` shows what the administrator's own lines do.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

RESOURCES="<unit name='db.service' port='5432'/>"
write() { configure - <<<"$1" && sed -i 's,<gateway,<fence kind="hook"/>&,' baton.xml; }
is_strict() { "$baton" policy check policy.lua --config baton.xml --strict --all >output 2>&1; }
has() { grep -qPz -- "$1" output || fail "no '$1' in: $(cat output)"; }
passes() { write "$1" && is_strict || fail "$1: $(cat output)"; }
fails() { write "$1" && ! is_strict || fail "$1: $(cat output)"; }

fails 'return policy {
    probes = { raid = probe.exec { command = "true", warn_only = true } },
    transitions = { failback = { only_if = {
        function(node) return node.state == "standby" end,
        function() return local_time().weekday == "Sunday" end,
        function(node) return node.name ~= "sever02" end,
        function(node) if node.raid then return true end return false end,
        function() return local_time().month == 12 and local_time().day == 24 end,
        function(node) return node.attributes.site == "north" end,
    } } },
    remediation = { rare = { when = function(node) return node.raid.value == 7 end, run = function() return true end } },
}'
has ':4: warning: .*never true' && has ':5: warning: .*never true'
has ':6: warning: .*never false' && has ':7: warning: .*never false'
lacks ':(8|9|11): warning'
has ':9: .*never true; the check could not vary node.attributes'
has ':3: note: the transition Standby → FailingBack was never run' && has ':11: note: the repair rare was never run'
has 'failback .* none within.*\n +base policy .* back to server01, 10 min.*\n +differs by +policy.lua:3, transitions.failback'

passes 'return policy {
    probes = { raid = probe.exec { command = "true" } },
    transitions = { failback = { when = preferred_healthy_for(600) },
        failover = { when = active_unhealthy_for(20) } },
}'
has 'server dies .*\n +base policy .*\n +differs by +policy.lua:4, transitions.failover'
has 'raid fails on server01 .* server02 takes over' && has 'raid fails on all nodes .* server01 keeps serving'
lacks 'never run'

fails 'return policy { only_if = function() return group.active_node.name == "server02" end }'
has 'batond starts: .*active_node is nil'
[ "$(grep -c 'active_node is nil' output)" = 1 ] || fail "an error is printed once: $(cat output)"

fails 'return policy { transitions = false }'
has 'leaves the service down where the base policy does not' && has 'if the server dies, the service stays down'
RESOURCES='' fails 'return policy { transitions = { failback = false } }'
has 'if the service dies, the service stays down.*extends'
RESOURCES="<unit name='db.service'/>" passes 'return policy { extends = "default" }'
passes 'return policy { only_if = negate(within_hours { from = "08:00", to = "18:00" }) }'
has 'at some times of day'

# ---- Mistakes that would show only with the output of a real command ----

fails 'local function count(node)
    local result = node:exec { command = "count" }
    local n = tonumber(result.out)
    if not n then return result.out == "none" end
    if n > set.limt then return false end
    return true, n
end
return policy { probes = { count = probe.custom { run = count, warn_only = true } },
    remediation = { clean = { when = function(node) return node.count.ok and node.count.value < 9 end,
        run = function(node) return exec { command = "clean" } end } } }'
has ':4: warning: .*ends with a newline' && has ':5: warning: there is no setting limt'
has ':6: warning: n is returned as the detail' && has ':10: warning: .*`exec` runs on the controller'
has ':9: warning: this repair runs although nothing has failed' && has 'count on all nodes every'

passes 'return policy { transitions = { failover = { only_if = function(node) return node.clock.ok end } } }'
has 'does not bind last_resort'

# ---- Comments and strings ----

SETTINGS='<set name="helper" value="x"/>' write '-- An extending policy may write web = false.
settings.declare { imap = false }
return policy { probes = { imap = set.imap and probe.tcp { port = 143 }, web = set.imap and probe.tcp { port = 80 },
    helper = probe.exec { command = "systemctl is-active -- " .. param.helper } } }'
says '^server02 serves' simulate baton.xml crash server01 && lacks warning
SETTINGS='<set name="fail_after" value="120"/>' write '--set.fail_after
return policy { transitions = { failover = { when = active_unhealthy_for(5) } } }'
says '^server02 serves' simulate baton.xml crash server01 && has 'baton.xml:\d+: warning: .*fail_after has no effect'
write 'return policy {
    only_if = function(node) --[[ return ]] end }'
says 'must return true or false' policy check policy.lua --config baton.xml

# The probes of a fence agent are the library's, and raise no warning.
write 'return policy {}'
plugs=$(printf '<set node="%s" name="plug" value="%s"/>' server0{1,1,2,2})
sed -i "s,<fence kind=\"hook\"/>,<fence kind=\"agent\" agent=\"fence_dummy\">$plugs</fence>," baton.xml
is_strict || fail "a fence agent: $(cat output)"
