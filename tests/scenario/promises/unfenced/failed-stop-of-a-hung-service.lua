-- Without a fence, Baton repeats the stop every 30 s.
return scenario "the stop of a hung service fails for a while" {
    at(30, refuse_stop "server01"),
    at(60, hang_service "server01"),
    at(400, allow_start_stop "server01"),
    expect.outage { at_most = 420 },
    expect.never "a broken promise",
    ends(600),
}
