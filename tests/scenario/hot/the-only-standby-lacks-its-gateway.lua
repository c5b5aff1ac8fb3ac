-- The standby is unhealthy because it can't ping the gateway. It still takes over, since the active node accepts no
-- mail at all.
return scenario "the only standby lacks its gateway, and the active node takes no mail" {
    set { failback = false },
    at(30, cut("server02", "gateway")),
    at(60, break_service "server01"),
    expect.serves("server02", { from = 60, by = 240 }),
    expect.never "two nodes serve",
    ends(260),
}
