return scenario "an application pool that runs on the standby is no second instance" {
    at(30, bring_up("server02", "service:pool-SmarterMail")),
    expect.serves("server01", { from = 30, to = 300 }),
    expect.never "a broken promise",
    ends(300),
}
