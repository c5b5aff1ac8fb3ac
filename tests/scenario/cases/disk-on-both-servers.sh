#!/bin/bash
# A policy's stop does not unmount the disk that its start mounts. The simulator and policy check must find that it
# ends up on both servers.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure - <<'END'
local address, resource, systemd = require "address", require "resource", require "systemd"

local unmounted = { [group.nodes[2]] = true }
local disk = resource.new {
    kind = "disk", name = "data",
    start = function(node)
        unmounted[node] = nil
        return node:exec { command = { "mount", "/srv/data" }, effect = "service:data.start" }
    end,
    stop = function(node) unmounted[node] = true end,
    status = function(node) return unmounted[node] and "stopped" or "running" end,
}

return policy { resources = { disk, address.floating(), systemd.unit { "db.service", port = 5432 } } }
END
simulate <<'END' && fail "the scenario passes"
return scenario "a planned move" { at(60, failover {}), expect.serves("server02", { by = 120 }), ends(130) }
END
! check_policy || fail "policy check accepts the policy"
