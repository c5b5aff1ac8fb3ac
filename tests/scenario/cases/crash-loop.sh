#!/bin/bash
# Three automatic restarts within two minutes are a failure.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure - <"$root/tests/policy/one-resource.lua"
sed -i '/<address /d' baton.xml
simulate <<'END'
return scenario "the service is in a crash loop" {
    set { failback = false },
    at(60, crash_loop "server01"),
    expect.serves("server02", { from = 100 }),
    expect.moves { exactly = 1 },
    expect.never "a fence",
    ends(600),
}
END
