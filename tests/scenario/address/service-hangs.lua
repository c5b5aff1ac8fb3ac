-- The service accepts connections but sends no greeting. After the clients' timeout of 30 s, the service moves.
return scenario "the service hangs" {
    set { restarts = 0, failback = false },
    at(60, hang_service "server01"),
    expect.serves("server02", { from = 100, to = 200 }),
    expect.outage { at_most = 40 },
    expect.moves { exactly = 1 },
    ends(200),
}
