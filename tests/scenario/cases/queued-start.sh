#!/bin/bash
# A start times out in systemd's job queue. The job must be cancelled, or it would later cause a split brain.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure - <"$root/tests/policy/one-resource.lua"
sed -i '/<address /d' baton.xml
simulate <<'END'
return scenario "a start waits in the job queue for longer than its timeout" {
    set { failback = false },
    at(50, queue_start("server02", 700)),
    at(60, failover { to = "server02" }),
    expect.serves("server01", { from = 400 }),
    expect.never "two nodes serve",
    ends(1500),
}
END
