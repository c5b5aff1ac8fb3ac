#!/bin/bash
# Every automatic move passes a transition of the policy, and a part of the configuration without effect is an error.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

RESOURCES="<unit name='db.service' port='5432'/>"
broken='crash_service "server01", refuse_start "server01"'

for fault in "$broken" 'shut_down "server01"' 'crash "server01"'; do
    configure - <<'END'
return policy {
    transitions = { failover = { when = active_unhealthy_for(300) }, last_resort = false },
}
END
    simulate >output <<END || fail "$(cat output)"
return scenario "the move waits for its guard" {
    set { fence = "hook" },
    at(60, $fault),
    expect.serves("nobody", { from = 80, to = 355 }),
    expect.serves("server02", { by = 400 }),
    expect.logged "policy.lua:2)",
}
END
done

configure - <<<'return policy { transitions = false }'
simulate >output <<END || fail "$(cat output)"
return scenario "without a transition, Baton restarts in place until an operator moves the service" {
    at(60, $broken),
    expect.logged("baton failover db", { by = 120 }),
    expect.owner("server01", { from = 20, to = 700 }),
    at(400, allow_start_stop "server01"),
    expect.serves("server01", { from = 530, to = 599 }),
    at(600, $broken),
    at(701, failover { to = "server02" }),
    expect.serves("server02", { by = 730 }),
}
END

configure - <<<'return policy { probes = { own = probe.exec { command = "ask-db", query = "service:db.service.stopped", on = "others" } } }'
simulate >output <<'END' || fail "$(cat output)"
return scenario "a scenario's answer counts for a query, and during a start" {
    at(30, command_prints("ask-db", "", { code = 1 })),
    expect.degraded("server02", { by = 50 }),
    at(60, fail_probe("server01", "service")),
    expect.not_logged("restart in place done", { by = 120 }),
}
END

configure - <<<'return policy { transitions = false }'
check_policy >output 2>&1 && grep -q 'policy.lua:1: .*no transition' output ||
    fail "policy check must say so, and not refuse: $(cat output)"

is_refused() { # KEYS PATTERN
    configure - <<<"return policy { $1 }"
    ! "$baton" policy check --strict "$policy" --config baton.xml >output 2>&1 && grep -qE "$2" output ||
        fail "policy { $1 } must be refused with '$2': $(cat output)"
}
SETTINGS='<set name="failback" value="false"/>' is_refused 'transitions = false' 'baton.xml:[0-9]+: .*failback has no effect'
SETTINGS='<set name="restarts" value="3"/>' is_refused 'remediation = false' 'baton.xml:[0-9]+: .*restarts has no effect'
is_refused 'resources = { require("systemd").unit { "db", port = 1 } }' 'baton.xml:[0-9]+: .*port has no effect'
is_refused 'probes = { dsik = false }' "policy.lua:1: .*dsik"
is_refused 'health = function(node) local _ = node.disk.ok end' 'policy.lua:1: .*must return'
is_refused 'resources = { require("resource").new { kind = "k", name = "n", start = { "a" }, stop = { "b" },
    status = function() return true end } }' 'policy.lua:2: .*must return'
is_refused 'health = require("resource_list").new' 'no public module'
is_refused 'fence = { hook "fence" }' 'policy.lua:1: .*<fence'

configure - <<'END'
local json = require "json"
assert(json.parse '{"a": [1, null, "\\u00fc"], "b": null}'.a[3] == "ü" and json.parse "[null]"[1] == json.null)
assert(not json.parse "{} x" and not json.parse(("["):rep(5000)) and not json.parse "")
local page = "[" .. ('{"name": "queue", "length": 1234},'):rep(31000) .. '"end"]'
return policy { probes = { page = probe.custom { every = 60, rise = 1, run = function()
    return #page > 1 << 20 and #json.parse(page) == 31001 and page:find('"end"', 1, true) ~= nil
end } } }
END
simulate >output <<<'return scenario "1 MiB of JSON" { expect.logged "page unknown → ok", ends(10) }' || fail "$(cat output)"

configure - <<'END'
return policy { probes = { quoted = probe.custom { rise = 1, run = function()
    return powershell.quote "it's" == "'it''s'"
end } } }
END
simulate >output <<'END' || fail "$(cat output)"
return scenario "a function of a Linux group uses the module powershell" {
    expect.logged "quoted unknown → ok",
    ends(10),
}
END
