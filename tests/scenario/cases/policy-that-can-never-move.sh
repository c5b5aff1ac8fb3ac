#!/bin/bash
# A policy's stop does not remove the floating address, so the service can never move. policy check must fail.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure - <<'END'
local address, guards, service = require "floating_ip", require "guards", require "service"
local sql = service.systemd "postgresql.service"

return policy {
    probes      = { sql = probe.tcp { port = 5432, every = 2, via = "floating", on = "holder" } },
    fit         = function(node) return not node.sql.failed, node.sql.detail end,
    transitions = { { from = "Standby", to = "FailingOver", when = guards.holder_unfit_for(6) } },
    stop        = { sql.stop },
    start       = { sql.start, address.add() },
    serving     = probe.custom { run = service.any_of { address.look, sql.look } },
}
END
# A policy that does not load would be refused for another reason.
simulate <<<'return scenario "nothing happens" { ends(10) }' || exit 2
! check_policy || fail "policy check accepts the policy"
