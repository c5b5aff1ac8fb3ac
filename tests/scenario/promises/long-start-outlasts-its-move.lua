return scenario "a start keeps its doubled timeout when the loss of the share ends the move" {
    at(60, failover { to = "server02" }),
    at(130, slow_start("server02", 1457, "shop.service")),
    at(130, slow_start("server01", 1425, "shop.service")),
    at(220, failover { to = "server01" }),
    at(930, allow_start_stop("server01", "shop.service")),
    at(1010, lose_share()),
    at(1080, restore_share()),
    expect.never "a broken promise",
    ends(3000),
}
