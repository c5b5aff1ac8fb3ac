#!/bin/bash
# baton-fencing(7) documents a gap on Windows: the watcher dies just as its node becomes unreachable. The simulator must
# report the resulting split brain.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure smartermail-nlb.lua windows
simulate <<'END' && fail 'the simulator hides that two nodes run the service'
return scenario "the watcher dies, and the node is cut off" {
    set { fence = "self" },
    at(60, hang_watcher "server01", cut("controller", "server01"), cut("server01", "server02")),
    ends(200),
}
END
grep -q '^  FAILED  no service start before all other nodes are stopped' timeline || fail 'something else failed'
