return scenario "a pause of 12 s outlasts the probes, and the old host's \"off\" starts nothing" {
    set { fence = "http server01/url=https://host/1/off server01/status-url=https://host/1 server01/status-match=off "
        .. "server02/url=https://host/2/off server02/status-url=https://host/2 server02/status-match=off" },
    at(60, fence_drill()),
    at(100, recover "server01"),
    at(290, action_lies "server01.power.off"), -- The old host accepts the request.
    at(300, migrate("server01", 12)),
    expect.not_logged "has lost a ping, and its proven fence",
    expect.not_logged("server02 is granted", { from = 290, to = 360 }),
    expect.active("server01", { from = 340, to = 360 }),
    expect.never "two nodes serve",
    ends(360),
}
