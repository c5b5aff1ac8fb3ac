-- An hour of ordinary clock drift without NTP: 50 ppm, or less than 0.2 s.
return scenario "clocks drift a little" {
    at(10, drift_clock("server01", 50)),
    at(10, drift_clock("controller", -20)),
    expect.active("server01", { from = 20, to = 3600 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(3600),
}
