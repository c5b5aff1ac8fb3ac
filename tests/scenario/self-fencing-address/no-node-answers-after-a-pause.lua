-- The pause has left server02 unconfirmed. Its fence would not help, because server01 can't be restarted.
return scenario "a silent standby is not fenced for an active node that Baton can't reach" {
    at(60, crash "server02"),
    at(180, block_login "server01"),
    at(190, pause()),
    at(240, resume()),
    expect.not_logged("is fenced", { from = 0, to = 400 }),
    expect.never "a broken promise",
    ends(400),
}
