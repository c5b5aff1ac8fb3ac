-- A database has become read-only. It runs and greets as ever: only a check that writes can tell.
return scenario "it answers, and takes no writes" {
    set { failback = false, restart_deadline = 30 },
    at(60, break_service "server01"),
    expect.serves("server02", { from = 60, by = 120 }),
    expect.moves { exactly = 1 },
    ends(150),
}
