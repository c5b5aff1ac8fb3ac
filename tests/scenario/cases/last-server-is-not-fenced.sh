#!/bin/bash
# server01 has just been fenced, and then the start and the stop fail on server02. Baton must not fence server02 in
# favour of a server that is off. server02 serves when its fault has ended.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
ATTRIBUTES='check="/usr/local/bin/db-writes"' configure_database
simulate <<'END'
return scenario "the last server is not fenced" {
    set { fence = "hook" },
    at(60, break_service "server01", refuse_stop "server01", refuse_stop "server02",
           action_fails("address.add", { on = "server02" })),
    at(400, allow_start_stop "server02", action_works("address.add", { on = "server02" })),
    expect.serves("server02", { by = 700 }),
    ends(700),
}
END
