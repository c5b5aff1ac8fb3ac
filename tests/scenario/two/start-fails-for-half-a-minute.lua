-- A transient fault must not need an operator. Starts fail on all nodes for half a minute, and each failure counts as a
-- move. The back-off between the attempts leaves some moves for when the fault has ended.
return scenario "no start works for half a minute" {
    set { fence = "hook", restarts = 0 },
    at(20, action_fails("address.add"), action_fails("service.start")),
    at(20, refuse_start("server01"), refuse_start("server02")),
    at(30, crash "server01"),
    at(60, action_works("address.add"), action_works("service.start"),
        allow_start_stop "server01", allow_start_stop "server02"),
    expect.active("server02", { by = 130 }),
    expect.blocked("none", { from = 0, to = 130 }),
    expect.never "two nodes serve",
    ends(150),
}
