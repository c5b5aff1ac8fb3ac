return scenario "a node that was fenced comes back to today's resources" {
    set { fence = "hook" },
    at(60, reload { edit = "names" }),
    at(70, crash "server01"),
    at(120, recover "server01"),
    at(200, failover { to = "server01" }),
    expect.logged("service:db#1 running", { from = 200, to = 210 }),
    expect.serves("server01", { from = 210 }),
}
