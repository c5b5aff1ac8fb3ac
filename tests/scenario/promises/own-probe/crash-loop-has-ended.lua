return scenario "one crash after the end of a crash loop is no new loop" {
    at(80, lose_carrier "server01"),
    at(200, crash_loop("server02", "shop.service")),
    at(260, recover_service("server02", "shop.service")),
    at(307, crash_loop("server02", "shop.service")),
    at(311, recover_service("server02", "shop.service")),
    expect.not_logged("restart in place", { from = 330 }),
    expect.never "a broken promise",
    ends(400),
}
