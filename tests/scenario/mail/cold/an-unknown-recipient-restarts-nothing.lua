return scenario "a recipient that the last server lacks is an outage, which no restart would end" {
    at(30, delete_mailbox "server02"),
    at(60, crash "server01"),
    at(70, confirm_stopped "server01"),
    expect.degraded("server02", { from = 100, to = 3000 }),
    expect.not_logged "restart in place",
    ends(3000),
}
