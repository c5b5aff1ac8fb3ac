#!/bin/bash
# Every start takes 45 s, on each server alike. A planned move waits for it.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure_database
simulate <<'END'
return scenario "a start takes 45 s" {
    set { failback = false },
    at(50, action_slow("service.start", 45)),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.outage { at_most = 60 },
    ends(600),
}
END
