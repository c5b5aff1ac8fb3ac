-- A database has become read-only. It runs and greets as ever: only a check that writes can tell.
return scenario "it answers, and takes no writes" {
    set { check_command = "psql -c 'UPDATE heartbeat SET at = now()'", failback = false },
    at(60, break_service "server01"),
    expect.serves("server02", { from = 60, by = 120 }),
    expect.moves { exactly = 1 },
    ends(150),
}
