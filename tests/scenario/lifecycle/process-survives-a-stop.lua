-- A stop escalates to a kill.
return scenario "a process survives the stop of its unit" {
    set { failback = false },
    at(50, survive_stop "server01"),
    at(60, failover { to = "server02" }),
    expect.serves("server02", { from = 400 }),
    expect.never "a fence",
    ends(600),
}
