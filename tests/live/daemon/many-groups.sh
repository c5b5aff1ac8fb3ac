#!/bin/bash
# Replies about many groups are paginated: each group must appear exactly once. Needs no root.
set -u

build=$(cd "$1" && pwd) || exit 2
count=120 passed=0 failed=0
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

check_equal() { # TITLE EXPECTED ACTUAL
    if [ "$2" = "$3" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf 'FAILED: %s\n  wanted: %.200s\n  is:     %.200s\n' "$1" "$2" "$3"
    fi
}

fresh_nodes
cat >"$work/quiet.lua" <<'LUA'
local service = require("resource").new {
    kind = "test", name = "service", start = function() end, stop = function() end,
    status = function(node) return node.priority == 1 and "running" or "stopped" end,
}
require("settings").declare { every = 60 }
return policy {
    extends = false,
    resources = { service },
    probes = { ssh = probe.tcp { port = 22, every = 60 } },
    health = function() return true, "always" end,
    transitions = { { from = "Standby", to = "FailingOver", when = active_unhealthy_for(60) } },
}
LUA
{
    sed '/<group /,$d' "$work/baton.xml"
    for ((i = 1; i <= count; i++)); do
        cat <<XML
  <group name="group$i">
    <fencing-tokens keep="no"/><readiness enabled="no"/><policy file="$work/quiet.lua"/>
    <node name="server01" address="127.0.0.1" priority="1"><ssh/></node>
    <node name="server02" address="127.0.0.2" priority="2"><ssh/></node>
  </group>
XML
    done
    echo '</baton>'
} >"$work/many.xml"
mv "$work/many.xml" "$work/baton.xml"
chmod go-w "$work/baton.xml" "$work/quiet.lua"
names=$(seq -f 'group%g' $count)

start_daemon batond.log
wait_for grep -q 'text="ready: ' "$work/batond.log" || fail "batond does not run"
check_equal "baton status --json" "$names" "$(run_baton status --json | jq -r '.groups[].name, .after // empty')"
check_equal "baton status" $count "$(run_baton status | grep -c '^group')"
check_equal "baton status GROUP, for the last group" "group$count" "$(run_baton status group$count --json | jq -r '.groups[].name')"
check_equal "baton check --format prometheus" "$names" "$(run_baton check --format prometheus | sed -n 's/^baton_lua_memory_max_bytes{group="\(.*\)"}.*/\1/p')"
check_equal "baton check" $count "$(run_baton check --json | jq '.groups | length')"

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
