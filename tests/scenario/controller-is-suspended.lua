-- The controller's virtual machine is suspended for ten minutes, and its clock stands still. Its observations are stale
-- when it resumes, so it checks the nodes again before it acts.
return scenario "the controller is suspended" {
    set { fence = "hook" },
    at(60,  hang "controller"),
    at(660, recover "controller"),
    expect.serves("server01", { from = 10, to = 800 }),
    expect.outage { at_most = 0 },
    expect.active("server01", { by = 700 }),
    expect.never "a move",
    expect.never "a fence",
    ends(800),
}
