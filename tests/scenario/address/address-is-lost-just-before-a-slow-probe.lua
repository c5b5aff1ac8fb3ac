-- The probe through the floating address runs every 10 s, and fails before the third status check. The address is
-- restored without waiting for three failures of that probe.
return scenario "the address is lost just before a slow probe" {
    at(69, bring_down("server01", "address")),
    expect.outage { at_most = 15 },
    expect.never "a move",
    ends(200),
}
