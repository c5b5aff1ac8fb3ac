return scenario "a rescued instance on an unrepaired node is called working once its probes have run" {
    at(90, refuse_start("server01", "shop.service")),
    at(97, crash_service("server01", "shop.service")),
    at(130, allow_start_stop("server01", "shop.service")),
    at(230, unplug "controller"),
    at(230, crash "server02"),
    at(250, rescue "server01"),
    at(250, plug_in "controller"),
    at(340, recover "server02"),
    expect.never "a broken promise",
    ends(450),
}
