return scenario "the service is started by hand on the standby" {
    at(5, bring_up("server02", "service:records.service")),
    expect.serves("server01", { at = 12 }),
    ends(12),
}
