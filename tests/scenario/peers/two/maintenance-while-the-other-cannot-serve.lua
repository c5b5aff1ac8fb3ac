-- Maintenance is requested for the active node, but the service can't start on the other one. A maintenance begins only
-- when another node serves, so the old node takes the group back.
return scenario "the active node is to go to maintenance, and the other can't serve" {
    at(50, refuse_start "server02"),
    at(60, maintenance("server01", { reason = "disks" })),
    expect.outage { from = 20, to = 900, at_most = 10 },
    ends(900),
}
