#!/bin/bash
# A firewall hides the service from the controller alone. A policy's own probe is then repeated from the standby too.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
RESOURCES='<unit name="nginx.service" port="80"/>' configure - <<'END'
return policy { probes = { shop = probe.http { path = "/health", on = "active" } } }
END
simulate <<'END' || fail "Baton has touched a service that was serving"
return scenario "hidden" { at(30, hide_ports "server01"), expect.never "a command", ends(120) }
END
simulate <<'END' || fail "a failure of the page itself must still count"
return scenario "broken" { at(30, url_answers("/health", "", { status = 500, on = "server01" })), expect.degraded("server01", { by = 60 }) }
END
