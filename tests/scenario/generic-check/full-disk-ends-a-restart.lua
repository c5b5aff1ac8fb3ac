-- The service's check fails before the disk probe, so a restart begins. It must not run until its timeout.
return scenario "a full disk beside a healthy standby" {
    at(71, fill_node_disk "server01"),
    expect.outage { at_most = 40 },
    expect.serves("server02", { from = 120 }),
    expect.never "a broken promise",
    ends(200),
}
