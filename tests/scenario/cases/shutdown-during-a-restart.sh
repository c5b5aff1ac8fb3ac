#!/bin/bash
# The proof of a clean shutdown counts at any moment of a restart in place, or of a stop.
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

# Over a slow link, a step of the stop ends during each status check.
RESOURCES=$(printf "<unit name='%s.service'/>" a b c d e f g h) configure default.lua
for second in 60.5 61 61.5 62 62.5 63; do
    simulate <<END || exit
return scenario "the active node shuts down during a planned move" {
    set { failback = false, fence = "none" },
    at(30, slow("controller", "server01", 0.2)),
    at(60, failover()),
    at($second, shut_down "server01"),
    expect.serves("server02", { from = 90 }),
    ends(120),
}
END
done
