-- The simulated greylisting of server01 has the words of a dead milter.
return scenario "greylisting delays no start, even if no other server can try the mail" {
    at(30, failover()),
    at(40, greylist "server01"),
    at(60, crash "server02"),
    at(70, confirm_stopped "server02"),
    expect.active("server01", { from = 75, to = 300 }),
    expect.not_logged "restart in place",
    ends(300),
}
