#!/bin/bash
# Injects each kind of error into each kind of policy function, and then kills the active server. The error must be
# reported with its line, and the standby must take over.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

RESOURCES="<unit name='db.service' port='5432'/>"
declare -A errors=(
    [raised]='error "oops"'
    [loop]='while true do end'
    [leak]='for _ = 1, 400 do kept[#kept + 1] = ("x"):rep(100000) end'
    [global]='now = wall()'
    [module]='string.format = nil'
)
declare -A functions=(
    [probe]='probes = { own = probe.custom { run = broken(yes) } }'
    [command]='probes = { own = probe.exec { command = broken(function() return "true" end) } }'
    [requirement]='requires = { own = probe.custom { run = broken(yes) } }'
    [always]='requires = { own = probe.custom { run = function() loaded = -math.huge; return broken(yes)() end } }'
    [resource]='resources = { require("systemd").unit { "db.service", probes = { own = probe.custom { run = broken(yes) } } } }'
    [health]='health = broken(default.health)'
    [failover]='transitions = { failover = { when = broken(active_unhealthy_for(0)) } }'
    [failback]='transitions = { default.transitions, { from = "Standby", to = "FailingBack", when = broken(negate(yes)) } }'
    [when]='remediation = { { name = "own", when = broken(function() return false end), run = yes } }'
    [repair]='remediation = { { name = "own", attempts = 1, within = 3600, when = is_late, run = broken(yes) } }'
)

cat >scenario.lua <<'END'
return scenario "the active server dies after an error in the policy" {
    set { fence = "hook" },
    expect.logged "policy.lua:4:",
    expect.owner("server01", { from = 20, to = 90 }),
    at(90, crash "server01"),
    expect.serves("server02", { from = 120, to = 150 }),
    expect.never "a block",
}
END

failed=0
for function in "${!functions[@]}"; do
    for error in "${!errors[@]}"; do
        configure - <<END
local default, kept, loaded = require "default", {}, now()
local function yes() return true end
local function is_late() return now() - loaded > 30 end
local function broken(f) return function(...) if is_late() then ${errors[$error]} end return f(...) end end
return policy { ${functions[$function]} }
END
        "$baton" simulate baton.xml scenario.lua >timeline 2>&1
        [ "$(grep '^  FAILED' timeline | cut -c11-25)" = "no policy error" ] && continue
        failed=1
        echo "FAILED: $error in $function: $(grep -E '^(  FAILED|baton:)' timeline)"
    done
done
exit $failed
