-- That is the price of the 30 s. The upgrade itself is left alone.
return scenario "a slow upgrade beside a hot standby" {
    at(30, upgrade_service("server01", 200, "postfix")),
    expect.serves("server02", { from = 65 }),
    expect.not_logged "restart in place",
    expect.never "a broken promise",
    ends(200),
}
