-- The mail service accepts connections but does not respond, even after a restart, so it is moved.
return scenario "a hang that no restart cures" {
    set { failback = false },
    at(60, jam_service "server01"),
    expect.serves("server02", { from = 150, to = 400 }),
    expect.outage { at_most = 80 },
    expect.moves { exactly = 1 },
    ends(400),
}
