-- After the file server is back, the service needs 90 s more to recover its locks. Baton must not stop it.
return scenario "the service recovers after the share" {
    set { fence = "hook" },
    at(60,  lose_share()),
    at(100, hang_service "server01"),
    at(300, restore_share()),
    at(390, recover_service "server01"),
    expect.not_logged "on server01 is down",
    expect.never "a move",
    expect.never "a fence",
    expect.active("server01", { from = 440, to = 500 }),
    ends(500),
}
