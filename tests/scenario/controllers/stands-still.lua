-- A controller is suspended during a move, and resumes long after the other controller has finished the move.
return scenario "a controller that was suspended starts nothing" {
    at(30, failover { to = "server02" }),
    at(step("status", { on = "server01" }), hang "controller"),
    at(90, recover "controller"),
    expect.logged("controller2 takes the group", { from = 30, to = 45 }),
    expect.serves("server02", { from = 45, to = 150 }),
    expect.not_logged("$ ip address add", { from = 45, to = 150 }),
    expect.logged("controller takes the group", { from = 90, to = 100 }),
    ends(150),
}
