-- An optional resource that hangs and can't be killed is no reason for a fence.
return scenario "nginx hangs, and survives its kill" {
    at(50, survive_kill("server01", "nginx.service")),
    at(60, hang_service("server01", "nginx.service")),
    expect.logged "the optional resource nginx.service has failed",
    expect.never "a fence",
    expect.never "a move",
    expect.outage { at_most = 0 },
    ends(480),
}
