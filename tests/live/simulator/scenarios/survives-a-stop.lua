return scenario "a process survives the stop of its unit" {
    at(3, survive_stop "server01", failover()),
    expect.serves("server02", { at = 13 }),
    ends(13),
}
