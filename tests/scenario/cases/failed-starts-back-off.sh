#!/bin/bash
# The standby is off, and the service can't start on the active node. With a minimal policy the
# attempts must back off to two minutes, which makes about 35 in an hour.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure - <<'END'
local address, systemd = require "address", require "systemd"

return policy { resources = { address.floating(), systemd.unit { "postgresql.service", port = 5432 } } }
END
simulate <<'END' || exit
return scenario "the only server left can't start the service" {
    at(30, crash "server02"),
    at(60, crash_service("server01", "postgresql.service"), refuse_start("server01", "postgresql.service")),
    ends(3660),
}
END
attempts=$(grep -cF '(service:postgresql.service.start)' timeline) || exit 2
[ "$attempts" -le 50 ] || fail "$attempts attempts to start in an hour"
