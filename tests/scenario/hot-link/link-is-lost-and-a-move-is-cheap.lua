return scenario "Baton waits one second for a link if a move takes less, also after its restart" {
    set { failback = false },
    at(30, failover { to = "server02" }),
    at(60, failover { to = "server01" }),
    at(80, kill_daemon()),
    at(81, start_daemon()),
    at(120.1, lose_carrier "server01"),
    at(121, restore_carrier "server01"),
    expect.owner("server01", { from = 90, to = 181 }),
    at(180.1, lose_carrier "server01"),
    expect.serves("server02", { from = 182.2 }),
    expect.never "a broken promise",
    ends(240),
}
