return scenario "a server in maintenance stays clear through a pause" {
    at(30, maintenance "server02"),
    at(40, hang "server02"),
    at(60, pause()),
    at(70, bring_down("server01", "shop.service")),
    at(80, resume()),
    expect.never "a fence",
    expect.serves("server01", { from = 125 }),
    expect.never "a broken promise",
    ends "3m",
}
