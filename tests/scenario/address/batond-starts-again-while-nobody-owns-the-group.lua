-- The journal also records which nodes are clear while the group has no owner.
return scenario "batond starts again while nobody owns the group" {
    at(30, crash "server02"),
    at(60, action_fails "address.add"),
    at(60, kill_daemon { restart = 30 }),
    at(60, crash "server01"),
    at(80, recover "server01"),
    at(200, kill_daemon { restart = 10 }),
    at(205, action_works "address.add"),
    expect.outage { at_most = 0, from = 340, to = 350 }, -- with three servers, either running one may serve
    expect.never "two nodes serve",
    ends(350),
}
