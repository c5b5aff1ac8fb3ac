return scenario "server03 is in the site of server01, and server02 is not" {
    at(60, shut_down "server01"),
    expect.active("server03", { by = 100 }),
    expect.owner("server03", { from = 100, to = 199 }),
    at(200, shut_down "server03"),
    expect.active("server02", { from = 200, by = 240 }),
}
