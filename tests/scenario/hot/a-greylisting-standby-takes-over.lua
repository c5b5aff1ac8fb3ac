return scenario "the active node refuses all mail, and the standby only that of the controller" {
    at(30, greylist "server02"),
    at(60, refuse_mail("server01", "postfix")),
    expect.serves("server02", { from = 60, by = 100 }),
    expect.moves { exactly = 1 },
    ends(300),
}
