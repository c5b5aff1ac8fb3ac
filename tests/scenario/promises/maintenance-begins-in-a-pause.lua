return scenario "a maintenance that begins in a pause proves nothing" {
    at(30, pause()),
    at(40, bring_down("server01", "shop.service"), bring_down("server01", "address"), cut("controller", "server02")),
    at(50, rescue "server02"),
    at(60, maintenance "server02"),
    at(70, resume()),
    expect.never "two nodes serve",
    expect.never "a broken promise",
    ends "4m",
}
