#!/bin/bash
# A group that has only an address gets the proof of a clean shutdown too.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure default.lua
simulate <<'END'
return scenario "the active node shuts down" {
    set { failback_after = 60, fence = "none" },
    at(60, shut_down "server01"),
    at(200, recover "server01"),
    expect.serves("server02", { from = 70, to = 200 }),
    expect.serves("server01", { from = 400 }),
    expect.logged("node stopped", { from = 60, by = 70 }),
    ends(450),
}
END
