return scenario "a firewall that shuts out all clients is an outage, also behind a ban" {
    set { fence = "hook" },
    at(40, ban "server01"),
    at(100, close_firewall "server01"),
    expect.not_logged "restart in place",
    expect.serves("server02", { by = 160 }),
    ends(200),
}
