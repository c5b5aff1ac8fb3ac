#!/bin/bash
# What baton-fencing(7) says that Windows does not cover: the watcher dies as its node falls silent. The simulator must
# show the split brain, and not excuse it.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure smartermail-nlb.lua windows
simulate <<'END' && fail 'the simulator hides that two nodes run the service'
return scenario "the watcher dies, and the node is cut off" {
    set { fence = "self" },
    at(60, hang_watcher "server01", cut("controller", "server01")),
    ends(200),
}
END
grep -q 'broke  *no start while another node is not stopped' timeline || fail 'something else broke'
