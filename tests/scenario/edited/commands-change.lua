return scenario "changed commands take effect at the next move" {
    at(60, reload { edit = "commands" }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    at(150, failover { to = "server01" }),
    expect.logged("service:db#1 running", { from = 150, to = 160 }),
    expect.serves("server01", { from = 160 }),
}
