return scenario "a rescued instance is left running although one resource is down" {
    set { fence = "none" },
    at(60, unplug "controller", crash "server01"),
    at(80, rescue "server02"),
    at(85, bring_down("server02", "worker.service")),
    at(90, plug_in "controller"),
    expect.not_logged "stop db.service",
    expect.never "a broken promise",
    ends "4m",
}
