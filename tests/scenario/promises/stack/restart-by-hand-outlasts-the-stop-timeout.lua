return scenario "a restart by hand whose stop outlasts the timeout is taken over in place" {
    at(100, slow_stop("server01", 90, "shop.service")),
    at(160, restart_service("server01", 10, "shop.service")),
    expect.never "a broken promise",
    expect.serves("server01", { at = 330 }),
    ends(360),
}
