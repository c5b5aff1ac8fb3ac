-- The probe through the floating address is made every 10 s, and fails before the third look. The address is
-- put back without waiting for it to fail three times.
return scenario "the address is lost just before a slow probe" {
    at(69, bring_down("server01", "address")),
    expect.outage { at_most = 15 },
    expect.never "a move",
    ends(200),
}
