-- The probes fail on both nodes, but for different reasons, so a restart is still tried.
return scenario "the active node takes no mail, and the standby is off" {
    at(30, crash "server02"),
    at(60, break_service "server01"),
    expect.logged "service:postfix on server01 is down",
    ends(150),
}
