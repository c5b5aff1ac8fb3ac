-- Writes of server01 may arrive when its link is back, so server02 must not start before then.
return scenario "the sync fails, and there is no fence" {
    set { failback = false, share_every = 5, fence = "none" },
    at(50, delay_writes "server01"),
    at(60, cut("server01", "share")),
    at(400, restore_link("server01", "share")),
    expect.blocked("unconfirmed", { from = 120, to = 399 }),
    expect.not_logged("server02 is granted", { to = 399 }),
    expect.not_logged("failover begins", { from = 120, to = 399 }),
    expect.outage { at_most = 0, from = 470 },
    ends(600),
}
