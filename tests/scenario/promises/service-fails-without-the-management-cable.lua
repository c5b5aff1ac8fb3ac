return scenario "a server without its management cable is fenced when its page fails" {
    at(0, cut("controller", "client")),
    at(60, cut("controller", "server01")),
    at(300, break_service "server01"),
    expect.serves("server01", { from = 1, to = 299 }),
    expect.serves("server02", { from = 330 }),
    expect.never "a broken promise",
    ends(400),
}
