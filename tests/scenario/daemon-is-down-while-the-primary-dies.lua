-- The primary crashes while the controller reboots. batond must fail over as soon as it runs again.
return scenario "the daemon is down while the primary dies" {
    set { fence = "hook", failback = false },
    at(60,  kill_daemon {}),
    at(90,  crash "server01"),
    at(200, start_daemon()),
    expect.serves("nobody", { from = 91, to = 199 }),
    expect.serves("server02", { by = 270 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(320),
}
