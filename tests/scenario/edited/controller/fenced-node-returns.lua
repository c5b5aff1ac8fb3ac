return scenario "a fenced node returns and uses the current resources" {
    set { fence = "hook" },
    at(60, reload { edit = "names" }),
    at(70, crash "server01"),
    at(120, recover "server01"),
    at(200, failover { to = "server01" }),
    expect.logged("service:db#1 running", { from = 200, to = 210 }),
    expect.serves("server01", { from = 210 }),
}
