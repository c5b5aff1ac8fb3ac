-- The active node is to go to maintenance, and the service can't be started on the other server. Maintenance begins when
-- another one serves, so not at all: the active node takes the baton back.
return scenario "the active node is to go to maintenance, and the other can't serve" {
    at(50, refuse_start "server02"),
    at(60, maintenance("server01", { reason = "disks" })),
    expect.outage { from = 20, to = 900, at_most = 10 },
    ends(900),
}
