return scenario "a probe from before the controller's freeze causes no restart" {
    at(89, drill()),
    at(90, hang "server02"),
    at(90, hang "controller"),
    at(100, recover "server02"),
    at(170, recover "controller"),
    expect.never "a broken promise",
    ends "4m",
}
