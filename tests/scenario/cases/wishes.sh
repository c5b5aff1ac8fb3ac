#!/bin/bash
# Hooks that Baton waits for, and what a policy can remember and see.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

RESOURCES="<unit name='db.service' port='5432'/>" HOOKS=$work/hooks
write() { configure - <<<"$1" && sed -i 's,<gateway,<fence kind="hook"/>&,' baton.xml; }
plays() { simulate <<<"return scenario 'it' { $1 }" >output || fail "$1: $(cat output)"; }
count() { [ "$(grep -c -- "$2" timeline)" = "$1" ] || fail "not $1 times '$2' in: $(cat timeline)"; }
for hook in before-move.d/10-backup before-stop.d/10-dump fence.d/10-power; do
    install -D /bin/true "hooks/$hook"
done

# ---- Hooks ----

write 'return policy {}'
for event in 'failover {}' 'restart {}' 'stop {}' 'crash_service "server01"'; do
    plays "at(50, slow_hook('before-stop', 20), fail_hook 'before-stop'), at(60, $event), ends(120),
        expect.not_logged('systemctl st', { from = 60, to = 79 }), expect.logged 'systemctl st'"
    count 1 'hook before-stop.d/10-dump'
done
plays 'at(50, slow_hook("before-stop", 600)), at(60, crash "server01"), expect.outage { at_most = 10 }'
plays 'at(50, slow_hook("before-stop", 600)), at(60, crash_service "server01"), at(70, crash "server01"),
    expect.outage { at_most = 25 }'
for event in before-move before-stop; do
    waiting="at(50, slow_hook('$event', 300)), at(60, failover {}), ends(400)"
    plays "$waiting, expect.serves('server01', { to = 359 }), expect.serves 'server02'"
    plays "$waiting, at(100, crash 'server02'), expect.never 'nobody serves'"
    plays "$waiting, at(100, crash 'server01'), expect.outage { at_most = 10 }"
done
plays 'at(50, slow_hook("before-move", 300)), at(60, failover {}), at(100, crash_service "server01"), expect.outage { at_most = 10 }'

# ---- Kept values, past moves and shutdowns ----

write 'local function count(node)
    group.kept.repairs = (group.kept.repairs or 0) + 1
    log("repair number " .. group.kept.repairs)
    return node:exec { command = "systemctl restart db" }
end
return policy { remediation = { count = { run = count } } }'
counting='at(60, crash_service "server01"), at(90, reload {}), at(130, crash_service "server01"),
    at(160, kill_daemon { restart = 30 }), at(230, crash_service "server01"), expect.logged "repair number 3"'
plays "$counting"
count 3 'hook before-stop.d/10-dump'
says 'assumed to restart db.service' simulate baton.xml crash_service server01
says 'repair number 8' simulate baton.xml keep repairs 7 crash_service server01 --all
sed -i 's,<group,<controllers><etcd allow-plain="yes"><endpoint url="http://10.9.0.201:2379"/></etcd></controllers>&,' baton.xml
plays "$counting, expect.logged 'controller2 takes the group'"

write 'return policy { transitions = { failback = { when = preferred_healthy_for(30),
    only_if = function() return (group.planned_moves[1] or 0) > 200 end } } }'
plays 'at(60, failover {}), at(100, kill_daemon { restart = 1 }), ends(700),
    expect.serves("server02", { from = 65, to = 255 }), expect.serves "server01"'

write 'return policy { only_if = function() return group.last_active ~= nil and group.last_active.shutting_down end }'
plays 'at(60, shut_down "server01"), expect.serves "server02"'
plays 'at(60, crash "server01"), expect.never "a failover"'
write 'return policy { only_if = function() return not (group.last_active and group.last_active.shutting_down) end }'
plays 'at(60, shut_down "server01"), expect.never "a failover"'

# ---- Measured values ----

write 'local function read(node)
    local result = node:exec { command = "cat /etc/build" }
    return result.ok or nil, result.detail, tonumber(result.out)
end
return policy { probes = { build = probe.custom { run = read, warn_only = true } },
    health = function(node) return node.build.value > 0 and default.health(node) end,
    only_if = function(node)
        local old = (group.last_active or node).build
        return node.build.value >= old.value or (old.value_for > 100 and old.value_for < math.huge)
    end }'
builds='at(0, probe_value("server01", "build", 9100), probe_value("server02", "build", 9000)), at(60, crash "server01"), ends(200)'
plays "$builds, expect.serves('nobody', { from = 61, to = 155 }), expect.serves 'server02'"
plays "$builds, at(70, kill_daemon { restart = 1 }), expect.never 'a failover', expect.logged 'measured no value on server01'"
plays 'at(0, probe_value("server01", "build", 0/0)), ends(100), expect.active "server01", expect.never "a command"'

# ---- A helper ----

write 'return policy { probes = { scanner = probe.exec { command = "true", on = "active", warn_only = true } },
    remediation = { scanner = { when = function(node) return node.scanner.failed end, attempts = 3, within = "1d",
        run = function(node) return node:exec { command = "systemctl restart scanner" } end } } }'
plays 'at(60, fail_probe("server01", "scanner")), at(67.5, pass_probe("server01", "scanner")), ends(100)'
count 1 'restart scanner  # effect unknown' && count 0 before-stop
plays 'at(60, fail_probe("server01", "scanner")), at(200, crash_service "server01"), expect.never "a move", expect.serves "server01"'

# ---- Dry runs ----

write 'return policy { only_if = negate(any(within_hours { from = "12:00", to = "12:45" },
    all(within_hours { from = "12:40", to = "12:50" }, within_hours { from = "09:00", to = "17:00" }))) }'
says '^server02 serves, after an outage of 20 min' simulate baton.xml begins 12:30 crash server01
! simulate <<<'return scenario "it" { at(60, hang_service "server01"), ends(70), expect.never "nobody serves" }' >output ||
    fail "a hung service counts as serving"
says '^server02 serves' simulate smartermail-nlb.lua crash server01 --html page.html
grep -q 'class="timeline story"' page.html && ! grep -q '<details open' page.html || fail "the page lacks the story"
