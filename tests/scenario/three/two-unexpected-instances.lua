-- A group runs one operation at a time, but a slow stop on one standby must not delay the stop on the other.
return scenario "both standbys start the service, and the first one stops slowly" {
    set { standby = "cold" },
    at(50, slow_stop("server02", 45)),
    at(60, bring_up("server02", "service:postfix")),
    at(68, bring_up("server03", "address")),
    expect.logged("server03: confirmed stopped", { from = 68, by = 75 }),
    expect.serves("server01", { from = 180 }),
    expect.never "a move",
    ends(240),
}
