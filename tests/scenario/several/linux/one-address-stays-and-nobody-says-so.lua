-- The removal of the last address reports success and has no effect. The status check after the stop detects this.
return scenario "one address stays, and its removal reports success" {
    set { failback = false },
    at(50, action_lies("address:fd00::100.delete", { on = "server01" })),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.owner("server01", { from = 20, to = 300 }),
    expect.serves("server01", { from = 200, to = 300 }),
    expect.active("server01", { from = 200, to = 300 }),
    ends(300),
}
