#!/bin/bash
# A status command shows the second loss of a daemon before a probe has failed three times. That is reason enough to move.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

cat >story.lua <<'LUA'
return scenario "a daemon is lost twice" {
    at(110, lose_daemon("server01", "worker")),
    at(200, lose_daemon("server01", "worker")),
    expect.serves("server02", { by = 210 }),
    expect.never "a broken promise",
    ends(215),
}
LUA
"$baton" simulate "$root/policies/examples/baton.xml" story.lua --group supervisor --seed 245544311 >timeline 2>&1 ||
    fail "$(tail -n 30 timeline)"
