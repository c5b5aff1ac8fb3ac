return scenario "a hung watcher resets its node, and the service returns" {
    at(60, hang_watcher "server01"),
    expect.logged("the watcher resets server01", { by = 85 }),
    expect.outage { at_most = 35 },
    ends(200),
}
