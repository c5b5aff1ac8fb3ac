#!/bin/bash
# An NLB pair has <fence kind="hook"/>, but no program for it. The simulator must not invent a power switch: a silent
# server's service does not move, as on real servers. Nor does it in a policy whose only level stops the NLB node.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
HOOKS=$work configure smartermail-nlb.lua windows
simulate <<'END' || exit
return scenario "a silent server, and no power switch" {
    set { fence = "hook", failback = false },
    at(60, cut("controller", "server01")),
    expect.never "a move",
    ends(600),
}
END
grep -q "there is no hook to run" timeline || fail "the timeline does not say that the hook is missing"

configure - windows <<'END'
return policy {
    resources = { require("nlb").node(), require("windows").service { "MailService", port = 25 } },
    fence = { require("fence").nlb { interface = "WAN" } },
}
END
simulate <<'END'
return scenario "a silent server, and only its NLB node could be stopped" {
    at(60, cut("controller", "server01")),
    expect.logged "is not seen stopped, and may still write",
    expect.never "a move",
    ends(600),
}
END
