-- An operator stops the NLB node on the active server, so clients can't reach it. The NLB node is started again in
-- place.
return scenario "the cluster's node is stopped by hand" {
    set { failback = false },
    at(60, bring_down("server01", "address")),
    expect.outage { at_most = 15 },
    expect.owner("server01", { from = 20 }),
    expect.serves "server01",
    expect.moves { exactly = 0 },
    ends(240),
}
