#!/bin/bash
# An NLB pair has <fence kind="hook"/>, but no hook program. The simulator must not assume a power switch, so the
# service of an unreachable server does not move.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
HOOKS=$work configure smartermail-nlb.lua windows
simulate <<'END' || exit
return scenario "a silent server, and no power switch" {
    set { fence = "hook", failback = false },
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    expect.never "a move",
    ends(600),
}
END
grep -q "there is no hook to run" timeline || fail "the timeline does not say that the hook is missing"
