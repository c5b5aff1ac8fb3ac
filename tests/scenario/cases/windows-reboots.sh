#!/bin/bash
# Windows Update reboots the active node, which comes back with its NLB node and its service stopped. The whole start
# list must run at once, there or on the standby.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure smartermail-nlb.lua windows
simulate <<'END'
return scenario "the active node is back after three minutes" {
    at(60, crash "server01"),
    at(240, recover "server01"),
    expect.outage { at_most = 210 },
    ends(600),
}
END
