-- The primary crashes while the controller is suspended. The service returns soon after the controller resumes.
return scenario "the primary dies while the controller is suspended" {
    set { fence = "hook", failback = false },
    at(60,  hang "controller"),
    at(120, crash "server01"),
    at(300, recover "controller"),
    expect.serves("server02", { by = 345 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(400),
}
