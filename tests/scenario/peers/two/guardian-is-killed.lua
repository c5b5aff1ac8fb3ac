-- The guardian is killed. batond starts a new one when it next arms it.
return scenario "the active node's guardian is killed" {
    at(60,  kill_guardian "server01"),
    at(120, kill_guardian "server01", kill_guardian "server02"),
    expect.active("server01", { from = 20, to = 180 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(180),
}
