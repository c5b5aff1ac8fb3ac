return scenario "a recipient that no server has ever accepted restarts and moves nothing" {
    at(0, delete_mailbox "server01", delete_mailbox "server02"),
    at(60, failover()),
    expect.active("server02", { from = 65, to = 300 }),
    expect.moves { exactly = 1 },
    expect.not_logged "restart in place",
    ends(300),
}
