return scenario "the request for approval ends when the server recovers" {
    running { "server01" },
    at(60, break_service "server01"),
    at(250, resume()), -- a resume is not an approval
    expect.logged("refused: a failover needs your approval", { from = 250, by = 251 }),
    at(300, recover_service "server01"),
    expect.blocked("ask", { from = 200, to = 299 }),
    expect.blocked("none", { from = 360, to = 500 }),
    expect.serves("server01", { from = 360, to = 500 }),
    expect.never "a move",
    ends(500),
}
