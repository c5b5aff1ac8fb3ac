#!/bin/bash
# The proof of a clean shutdown counts at any moment of a restart in place.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure_database
for second in 62 64.5 66 67.5 69 70.5 72 75; do
    simulate <<END || exit
return scenario "the active node shuts down while its service is restarted" {
    set { failback = false, fence = "none" },
    at(60, crash_service "server01", refuse_start "server01", action_slow("service:db.service.start", 2)),
    at($second, shut_down "server01"),
    expect.serves("server02", { from = 90 }),
    ends(120),
}
END
done
