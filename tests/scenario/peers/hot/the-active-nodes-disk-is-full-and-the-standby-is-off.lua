-- No node could take over, so the active node keeps the group, and works again as soon as disk space is available.
return scenario "the active node's disk is full, and the standby is off" {
    at(20, crash "server02"),
    at(60, fill_node_disk "server01"),
    at(200, recover "server01"),
    expect.owner("server01", { from = 10, to = 250 }),
    expect.serves("server01", { from = 10, to = 250 }),
    ends(250),
}
