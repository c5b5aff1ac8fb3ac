-- batond is restarted while the group is paused. The pause must persist.
return scenario "a pause survives a restart of the daemon" {
    set { fence = "hook", failback = false },
    at(50,  pause { reason = "patch day" }),
    at(60,  kill_daemon { restart = 5 }),
    at(90,  crash "server01"),
    at(300, resume()),
    expect.serves("nobody", { from = 91, to = 299 }),
    expect.serves("server02", { by = 380 }),
    expect.serves "server02",
    ends(420),
}
