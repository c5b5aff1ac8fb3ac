return scenario "a time in which the service may have been down is no outage, also if a stop ends it" {
    at(80, unplug "controller"),
    at(160, stop()),
    at(210, start()),
    at(310, plug_in "controller"),
    expect.never "a broken promise",
    ends(400),
}
