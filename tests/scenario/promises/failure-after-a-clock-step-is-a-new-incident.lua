return scenario "after the controller's clock is set back, a failure does not continue the last one in the history" {
    at(80, crash "server01"),
    at(170, recover "server01"),
    at(190, crash_service "server02"),
    at(200, hang_service "server02"),
    at(450, jump_clock("controller", -1800), crash "server01", crash "server02"),
    expect.never "a broken promise",
    ends(600),
}
