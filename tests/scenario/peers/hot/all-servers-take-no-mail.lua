-- All servers refuse mail, one shortly after the other. Each peer learns this from the reports of the others.
return scenario "all servers take no mail" {
    at(60, break_service "server01"),
    at(62, break_service "server02"),
    expect.owner("server01", { from = 20, to = 300 }),
    expect.not_logged " is down",
    ends(300),
}
