-- The controller starts, sees one node stopped, and is suspended. Meanwhile an operator starts the service on the other
-- node. The controller must discard its stale observations, and must not start a second instance.
return scenario "started by hand while the controller is suspended" {
    running {},
    at(0.06, hang "controller"),
    at(30, bring_up("server02", "address"), bring_up("server02", "service")),
    at(200, recover "controller"),
    expect.serves("server02", { from = 40, to = 240 }),
    expect.active("server02", { by = 230 }),
    expect.never "two nodes serve",
    ends(240),
}
