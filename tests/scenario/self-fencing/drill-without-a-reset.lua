return scenario "a fence drill fails if the node has stopped, but has not booted" {
    set { fence = "hook", failback = false },
    at(0, fence_lies()),
    at(59.9, fence_drill()),
    at(59.901, bring_down("server01", "address"), crash_service "server01"),
    expect.serves("server02", { from = 80, to = 200 }),
    expect.logged "its boot ID is unchanged",
    ends(200),
}
