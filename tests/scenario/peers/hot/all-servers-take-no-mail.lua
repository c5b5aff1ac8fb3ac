-- Every server answers, and refuses the mail, one a moment after the other. Each Baton hears that from the others.
return scenario "all servers take no mail" {
    at(60, break_service "server01"),
    at(62, break_service "server02"),
    expect.owner("server01", { from = 20, to = 300 }),
    expect.not_logged " is down",
    ends(300),
}
