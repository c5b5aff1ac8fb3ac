return scenario "a fence drill starts nothing if the fence reports success and does nothing" {
    set { fence = "hook" },
    at(0, fence_lies()),
    at(60, fence_drill()),
    expect.logged "the fence has reported success, but server01 still runs the service",
    expect.serves("server01", { from = 10, to = 200 }),
    expect.outage { at_most = 0 },
    ends(200),
}
