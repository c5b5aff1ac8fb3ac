-- Nobody answers the question. That is no reason to leave the service down.
return scenario "the old server is tried while the question is open" {
    running { "server01" },
    at(60, refuse_start "server01", crash_service "server01"),
    at(300, obey "server01"),
    expect.blocked("ask", { from = 200, to = 299 }),
    expect.serves("server01", { from = 450, to = 500 }),
    expect.blocked("none", { from = 450, to = 500 }),
    ends(500),
}
