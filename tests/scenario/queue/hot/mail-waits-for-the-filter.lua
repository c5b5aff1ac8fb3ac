-- Mail that waits for the server itself is an alarm. Mail for other domains is none, and neither moves anything.
-- Baton has Postfix try again a few times.
return scenario "mail waits for the content filter" {
    at(60, defer_mail "server01"),
    at(200, block_mail "server01"),
    expect.not_logged("mail is stuck", { to = 200 }),
    expect.logged("mail is stuck on server01: connect to 127.0.0.1", { by = 235 }),
    expect.never "a move",
    expect.not_logged "restart in place",
    expect.logged("postqueue -f", { by = 220 }),
    expect.not_logged("postqueue -f", { from = 500 }),
    ends(600),
}
