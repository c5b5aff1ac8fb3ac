-- One restart in place is allowed, and it also repairs a hung service.
return scenario "the service hangs and is restarted in place" {
    set { restarts = 1 },
    at(60, hang_service "server01"),
    expect.serves("server01", { from = 100, to = 200 }),
    expect.active("server01", { at = 200 }),
    expect.outage { at_most = 40 },
    expect.never "a move",
    ends(200),
}
