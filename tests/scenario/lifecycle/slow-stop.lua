-- The other node starts only when the processes of the old one have ended.
return scenario "a stop takes 40 s" {
    set { failback = false },
    at(50, slow_stop("server01", 40)),
    at(60, failover { to = "server02" }),
    expect.serves("nobody", { from = 62, to = 100 }),
    expect.serves("server02", { from = 150 }),
    expect.moves { exactly = 1 },
    ends(300),
}
