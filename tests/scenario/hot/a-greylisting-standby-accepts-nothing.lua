return scenario "the active node refuses mail, and the standby can't be asked" {
    at(30, greylist "server02"),
    at(60, refuse_mail("server01", "postfix")),
    expect.logged "smtp passes, but takes no mail: \"451 4.7.1",
    expect.never "a command",
    ends(300),
}
