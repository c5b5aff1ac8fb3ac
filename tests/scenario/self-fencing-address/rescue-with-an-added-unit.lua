return scenario "a rescue is kept although a resource that has never worked fails there" {
    at(50, unplug "controller"),
    at(50, crash "server01"),
    at(60, reload { edit = "add" }),
    at(60, crash_loop("server02", "added.service")),
    at(120, rescue "server02"),
    at(130, plug_in "controller"),
    at(140, recover "server01"),
    expect.never "a broken promise",
    ends "4m",
}
