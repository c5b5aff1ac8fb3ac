return scenario "a clock that is set makes no outage of a time in which only the controller is cut off" {
    at(70, unplug "controller"),
    at(660, jump_clock("controller", -252)),
    at(760, plug_in "controller"),
    expect.serves("server01", { from = 10 }),
    expect.never "a broken promise",
    ends(900),
}
