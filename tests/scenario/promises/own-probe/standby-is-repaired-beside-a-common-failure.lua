-- The probe app fails on both nodes, so it does not count against server01.
return scenario "a standby whose failed check has passed is repaired, although another probe fails everywhere" {
    at(60, pause()),
    at(150, refuse_start("server01", "shop.service")),
    at(270, crash_service("server01", "shop.service")),
    at(340, lose_backend("server01", "shop.service")),
    at(340, lose_backend("server02", "shop.service")),
    at(410, resume()),
    at(510, allow_start_stop("server01", "shop.service")),
    expect.never "a broken promise",
    ends(1200),
}
