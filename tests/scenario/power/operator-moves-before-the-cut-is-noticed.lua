return scenario "a planned move whose stop gets no answer fences no server whose service answers a standby" {
    at(100, cut("controller", "server01")),
    at(101, failover { to = "server02" }),
    at(125, restore_link("controller", "server01")),
    expect.serves("server01", { from = 10 }),
    expect.never "a broken promise",
    ends(200),
}
