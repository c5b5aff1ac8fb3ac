return scenario "a fence drill with a power switch" {
    set { fence = "hook", failback = false },
    at(60, fence_drill()),
    at(120, recover "server01"),
    expect.serves("server02", { from = 80, to = 120 }),
    expect.logged "server01 was fenced, and has booted again",
    expect.serves("server01", { from = 240, to = 260 }),
    ends(260),
}
