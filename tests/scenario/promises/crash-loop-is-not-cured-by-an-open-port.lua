return scenario "a standby's crash loop stands, although the port answers on an owner that returns errors" {
    at(108, crash_loop("server01", "shop.service")),
    at(110, crash_loop("server02", "shop.service")),
    at(200, recover_service("server01", "shop.service")),
    at(260, lose_backend("server01", "shop.service")),
    expect.never "a broken promise",
    ends(900),
}
