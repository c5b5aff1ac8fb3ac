-- Every server answers, and refuses the mail. No move would help. A restart might, if the cause has ended since.
return scenario "all servers take no mail" {
    at(60, break_service "server01", break_service "server02"),
    expect.never "a move",
    expect.not_logged(" is down", { by = 175 }),
    expect.not_logged(" is down", { from = 220 }),
    ends(600),
}
