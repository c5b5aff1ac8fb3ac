#!/bin/bash
# Windows Update reboots the active node, which comes back with its NLB node and its service stopped. The whole start
# list must run at once, there or on the standby.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure smartermail-nlb.lua windows
simulate <<'END' || exit
return scenario "the active node is back after three minutes" {
    at(60, crash "server01"),
    at(240, recover "server01"),
    expect.outage { at_most = 210 },
    ends(600),
}
END

# Windows leaves no proof of a clean shutdown. Without a fence the service waits for the boot, but not for a person.
simulate <<'END' || exit
return scenario "the active node shuts down, and there is no fence" {
    set { fence = "none" },
    at(60, shut_down "server01"),
    at(240, recover "server01"),
    expect.not_logged "node stopped",
    expect.outage { at_most = 210 },
    expect.never "a fence",
    ends(600),
}
END
simulate <<'END'
return scenario "the active node shuts down, and there is a fence" {
    set { fence = "hook" },
    at(60, shut_down "server01"),
    expect.serves("server02", { from = 150 }),
    ends(400),
}
END
