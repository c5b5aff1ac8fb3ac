#!/bin/bash
# The standby is off, and the service can't start on the active node. With the example of policies/README.md the
# attempts must back off to two minutes, which makes about 35 in an hour.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure - <<'END'
local address, guards, service = require "floating_ip", require "guards", require "service"
local sql = service.systemd "postgresql.service"

return policy {
    probes      = { sql = probe.tcp { port = 5432, every = 2, via = "floating", on = "holder" } },
    fit         = function(node) return not node.sql.failed, node.sql.detail end,
    transitions = { { from = "Standby", to = "FailingOver", when = guards.holder_unfit_for(6) } },
    stop        = { address.remove(), sql.stop },
    start       = { sql.start, address.add() },
    serving     = probe.custom { run = service.any_of { address.look, sql.look } },
}
END
simulate <<'END' || exit
return scenario "the only server left can't start the service" {
    at(30, crash "server02"),
    at(60, crash_service("server01", "postgresql.service"), refuse_start("server01", "postgresql.service")),
    ends(3660),
}
END
attempts=$(grep -c 'restore begins' timeline) || exit 2
[ "$attempts" -le 50 ] || fail "$attempts attempts to start in an hour"
