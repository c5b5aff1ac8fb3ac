#!/bin/bash
# Warnings, alarms and timelines name the part of a policy that decides.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
RESOURCES='<unit name="db.service" port="5432"/>'

echo 'return scenario "hang" { at(60, hang "server01"), expect.owner("server01", { from = 30, to = 150 }) }' >hang.lua
configure - <<<'return policy { only_if = { calm = function() return false, "not now" end } }'
says 'function at policy.lua:1.* can forbid a failover' policy check policy.lua --config baton.xml
says 'allows no move: .*only_if at policy.lua:1' simulate baton.xml hang.lua

SETTINGS='<set name="fail_after" value="2m"/>' configure default.lua
says 'which still waits: .*…$' simulate baton.xml hang.lua

RESOURCES='<unit name="db.service"/>' configure - <<<'return policy { remediation = { restart = false },
    probes = { sql = probe.exec { command = "mysql", on = "active" } } }'
says 'assumed to pass' policy check policy.lua --config baton.xml
echo 'return scenario "sql" { at(60, command_prints("mysql", "", { on = "server01", code = 1 })),
    expect.active("server02", { by = 200 }) }' >sql.lua
says 'Degraded → Standby: .*not checked again: sql failed' simulate baton.xml sql.lua
