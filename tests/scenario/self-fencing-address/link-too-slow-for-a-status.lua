return scenario "a ping does not call off a takeover: the watcher has removed the address" {
    at(25, slow("controller", "server01", 2.9)),
    expect.outage { at_most = 90 },
    ends(300),
}
