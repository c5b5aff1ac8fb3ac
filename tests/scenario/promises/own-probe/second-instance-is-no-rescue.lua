return scenario "an address that appears beside a serving node is removed" {
    at(60, refuse_login "server01"),
    at(80, bring_up("server02", "address")),
    expect.serves("server01", { from = 100 }),
    expect.never "a broken promise",
    ends "3m",
}
