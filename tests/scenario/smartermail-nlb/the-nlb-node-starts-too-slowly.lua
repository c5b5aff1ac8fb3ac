return scenario "the timeout of an address doubles too" {
    at(10, break_service("server01", "MailService")),
    at(30, slow("controller", "server02", 0.8)),
    expect.logged("start NLB node on server02: ok", { from = 30, by = 200 }),
    ends(200),
}
