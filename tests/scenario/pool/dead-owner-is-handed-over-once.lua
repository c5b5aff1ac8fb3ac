return scenario "the member on the standby does not hand a dead owner back" {
    set { failback = false },
    running { "server02" },
    at(40, crash "server02"),
    at(62, cut("controller2", "server01")),
    at(72, restore_link("controller2", "server01")),
    expect.not_logged "handing over a fence",
    expect.outage { at_most = 55 },
    ends(130),
}
