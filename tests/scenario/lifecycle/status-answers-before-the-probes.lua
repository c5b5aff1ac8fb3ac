return scenario "a status that answers first after a loss of the network causes no restart" {
    at(91, unplug "controller"),
    at(96, plug_in "controller"),
    expect.never "nobody serves",
    expect.never "a broken promise",
    ends "2m",
}
