#!/bin/bash
# A fence reports success and does nothing. The old server is reachable again and still serves. Baton must stop it as
# soon as it sees that.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure_database
simulate <<'END'
return scenario "the old server still serves after the fence" {
    set { fence = "hook", fall = 2, restarts = 0 },
    at(59, fence_lies()),
    at(61, cut("controller", "server01"), cut("server01", "server02")),
    at(step("grant", { on = "server02", after = 1 }), restore_link("controller", "server01")),
    expect.serves("server02", { from = 80, to = 200 }),
    ends(200),
}
END
# The false fence lets two servers serve for a moment, so the scenario as a whole always fails.
grep -q '^  ok  *server02 to serve' timeline || fail "server01 was not stopped"
