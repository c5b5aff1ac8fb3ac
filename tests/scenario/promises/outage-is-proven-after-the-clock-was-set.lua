return scenario "an outage that is proven after the clock was set counts from its beginning" {
    at(70, unplug "controller", crash_service "server01"),
    at(660, jump_clock("controller", 100)),
    at(760, plug_in "controller"),
    expect.never "a broken promise",
    ends(900),
}
