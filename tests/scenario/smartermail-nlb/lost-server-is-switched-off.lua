return scenario "a lost server is replaced after the hook has switched it off" {
    set { failback = false, fence = "hook", restarts = 0 },
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    expect.logged { "hook fence on server01: ok", "server02 is granted ownership" },
    expect.serves("server02", { by = 120 }),
    ends(300),
}
