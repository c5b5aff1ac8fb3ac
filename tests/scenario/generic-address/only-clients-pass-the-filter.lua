return scenario "clients show that a filter shuts out only Baton, until the firewall shuts them out too" {
    set { fence = "hook" },
    at(30, open_sessions()),
    at(40, filter_baton "server01"),
    expect.logged("Baton can't see", { by = 70 }),
    at(100, close_sessions()),
    expect.not_logged("ok → fail", { to = 299 }),
    expect.active("server01", { from = 20, to = 299 }),
    at(300, close_firewall "server01"),
    expect.not_logged "restart in place",
    expect.serves("server02", { by = 360 }),
    ends(400),
}
