-- Adding the address hangs for 20 s on the new node, and takes effect after the deadline, when the move has been
-- undone. The late effect must not cause a split brain.
return scenario "a start is slower than its deadline" {
    set { restarts = 0, failback = false },
    at(50, action_slow("address.add", 20, { on = "server02", times = 1 })),
    at(60, crash_service "server01"),
    at(75, recover_service "server01"),
    expect.outage { from = 180, to = 300, at_most = 0 },
    ends(300),
}
