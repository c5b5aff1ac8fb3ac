return scenario "mail that a restart of its filter has deferred is no alarm if the first retry delivers it" {
    at(200, block_mail "server01"),
    at(205, recover "server01"),
    expect.logged("postqueue -f", { by = 240 }),
    expect.not_logged "mail is stuck",
    ends(400),
}
