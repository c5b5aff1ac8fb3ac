-- A node loses its fencing token, as when its disk is replaced. This causes no move, and the next move succeeds.
return scenario "a node loses its fencing token" {
    set { failback = false },
    at(60,  lose_fencing_token "server01"),
    at(70,  lose_fencing_token "server02"),
    at(120, failover { to = "server02", reason = "a drill" }),
    expect.active("server01", { from = 30, to = 119 }),
    expect.active("server02", { from = 160, to = 200 }),
    expect.moves { exactly = 1 },
    expect.never "a block",
    ends(200),
}
