return scenario "a move that a lost gateway has forced during a start is that fault's one try" {
    at(110, fill_disk()),
    at(200, jam_service("server01", "db")),
    at(280, recover_service("server01", "db")),
    at(380, jam_service("server01", "db")),
    at(539, cut("server02", "gateway")),
    at(540, refuse_start "server01"),
    at(548, free_disk()),
    expect.never "a broken promise",
    ends(700),
}
