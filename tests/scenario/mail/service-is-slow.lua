-- DNS is down, so all mail servers send their greeting after 10 s. Mail clients wait that long, so nothing is restarted
-- or moved.
return scenario "the mail service is slow everywhere" {
    at(60,  slow_service "server01", slow_service "server02"),
    at(300, recover_service "server01", recover_service "server02"),
    expect.serves("server01", { from = 20, to = 400 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a command",
    ends(400),
}
