return scenario "a mailbox that was deleted while the service ran is not awaited by a start" {
    at(30, delete_mailbox "server01", delete_mailbox "server02"),
    at(60, kill_daemon()),
    at(65, start_daemon()),
    at(100, crash "server01"),
    at(110, confirm_stopped "server01"),
    expect.active("server02", { from = 115, to = 400 }),
    expect.not_logged "restart in place",
    ends(400),
}
