#!/bin/bash
# A policy's stop does not unmount the disk that its start mounts. The simulator and policy check must find that it
# ends up on both servers.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure - <<'END'
local address, service = require "floating_ip", require "service"
local disk, db = service.systemd "srv-data.mount", service.systemd "db.service"
local unmount = action { name = "unmount", effect = "service:srv-data.mount.stop", run = function() return true end }

return policy {
    probes      = { sql = probe.tcp { port = 5432, via = "floating", on = "holder" } },
    transitions = { { from = "Standby", to = "FailingOver", when = holder_unfit_for(6) } },
    stop        = { address.remove(), db.stop, unmount },
    start       = { disk.start, db.start, address.add() },
    serving     = probe.custom { run = service.any_of { address.look, db.look } },
}
END
simulate <<'END' && fail "the scenario passes"
return scenario "a planned move" { at(60, failover {}), expect.serves("server02", { by = 120 }), ends(130) }
END
! check_policy || fail "policy check accepts the policy"
