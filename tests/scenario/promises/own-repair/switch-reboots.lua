return scenario "the active node's port returns 10 s after the standby's" {
    at(40, unplug "server01", unplug "server02"),
    at(150, plug_in "server02"),
    at(160, plug_in "server01"),
    expect.never "a fence",
    expect.never "a move",
    expect.never "a broken promise",
    ends "4m",
}
