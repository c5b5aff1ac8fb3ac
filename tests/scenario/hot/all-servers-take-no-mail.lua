-- Every server answers, and refuses the mail. No restart and no move would help.
return scenario "all servers take no mail" {
    at(60, break_service "server01", break_service "server02"),
    expect.never "a move",
    expect.not_logged " is down",
    ends(300),
}
