-- batond is killed right after it has sent the power-off. The result of the fence is unknown after the restart, so the
-- fence is repeated, which is harmless.
return scenario "the daemon is killed as it fences" {
    set { fence = "hook", failback = false },
    at(60, hang "server01"),
    at(step("hook fence", { on = "server01", after = 0.01 }), kill_daemon { restart = 5 }),
    expect.serves("server02", { by = 160 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(240),
}
