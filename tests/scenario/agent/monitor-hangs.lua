return scenario "a monitor action that hangs does no harm while the service answers" {
    at(40, hang_status "server01"),
    expect.serves("server01", { from = 30, to = 120 }),
    expect.not_logged "restart in place",
}
