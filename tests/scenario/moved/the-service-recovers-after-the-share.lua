-- The file server is back, and the service needs another minute and a half for its locks. It is left alone.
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
