-- During a pause the active node crashes, and an operator starts the previous active node by hand. That node takes the
-- free lease.
return scenario "started by hand in a pause" {
    at(20, failover { to = "server02" }),
    at(30, pause { reason = "new disks" }),
    at(35, crash "server02"),
    at(60, bring_up("server01", "address")),
    expect.serves("nobody", { from = 36, to = 59 }),
    expect.serves("server01", { from = 61, to = 100 }),
    expect.owner("server01", { from = 80, to = 100 }),
    ends(100),
}
