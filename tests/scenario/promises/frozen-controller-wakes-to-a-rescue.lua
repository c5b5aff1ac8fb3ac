return scenario "a controller that wakes up checks the owner before it stops a rescued instance" {
    at(49, hang "controller"),
    at(49, unplug "controller"),
    at(50, crash "server01"),
    at(120, rescue "server02"),
    at(140, plug_in "controller"),
    at(230, recover "controller"),
    expect.never "a broken promise",
    ends "5m",
}
