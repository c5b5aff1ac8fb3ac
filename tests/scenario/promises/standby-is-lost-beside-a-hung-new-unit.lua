return scenario "a new resource whose start hangs holds back no message about a standby" {
    at(60, reload { edit = "add" }),
    at(60, slow_start("server01", "1h", "added.service"), slow_start("server02", "1h", "added.service")),
    at(170, shut_down "server01"),
    at(230, recover "server01"),
    at(600, hang "server01"),
    expect.never "a broken promise",
    ends(800),
}
