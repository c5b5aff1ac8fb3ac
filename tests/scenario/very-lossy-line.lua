-- A third of all packets is lost for ten minutes. The service may or may not move, but at most one node may serve, and
-- one must serve in the end.
return scenario "a link loses a third of its packets" {
    set { fence = "none", failback = false },
    at(60,  lossy("controller", "server01", 0.35)),
    at(660, restore_link("controller", "server01")),
    at(900, resume()),
    expect.moves { at_most = 3 },
    expect.outage { from = 960, to = 1100, at_most = 0 },
    expect.blocked("none", { at = 1100 }),
    ends(1100),
}
