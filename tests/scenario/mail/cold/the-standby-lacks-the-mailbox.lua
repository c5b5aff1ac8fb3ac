return scenario "a planned move to a server that does not know the recipient comes back" {
    at(30, delete_mailbox "server02"),
    at(60, failover()),
    expect.logged { "User unknown" },
    expect.not_logged "server02 FailingOver → Active",
    expect.active("server01", { from = 100, to = 400 }),
    ends(400),
}
