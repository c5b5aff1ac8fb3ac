#!/bin/bash
# During a half-hour backup the active node takes a second or two for every response. The service must not move.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure postfix-floating-ip.lua
simulate <<'END'
return scenario "a busy server during its backup" {
    at(600, slow("controller", "server01", 0.7), slow("client", "server01", 0.7), slow("server02", "server01", 0.7)),
    at(2400, restore_link("controller", "server01"), restore_link("client", "server01"), restore_link("server02", "server01")),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a fence",
    ends(3600),
}
END
