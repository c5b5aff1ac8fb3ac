return scenario "a quick move of the idle service shortens no wait for a link, because the service would have to stop" {
    at(30, drill {}),
    at(200, slow_stop("server01", 20), slow_start("server02", 10)),
    at(300.1, lose_carrier "server01"),
    at(303, restore_carrier "server01"),
    expect.owner("server01", { from = 200 }),
    expect.never "a broken promise",
    ends(400),
}
