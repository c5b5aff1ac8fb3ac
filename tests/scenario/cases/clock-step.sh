#!/bin/bash
# NTP steps the active node's clock by 40 s, and the other clocks six minutes later. No client may notice.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure postfix-floating-ip.lua
simulate <<'END'
return scenario "the clocks are stepped one after another" {
    at(600, jump_clock("server01", 40)),
    at(960, jump_clock("server02", 40), jump_clock("controller", 40)),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(3000),
}
END
