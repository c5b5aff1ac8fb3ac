-- All servers refuse mail, and nothing is restarted. The active node gets well, and then hangs: its restart is still there.
return scenario "a refusal of all uses up no restart" {
    at(60,  break_service("server01", "postfix"), break_service("server02", "postfix")),
    at(100, recover_service "server01"),
    at(130, hang_service("server01", "postfix")),
    expect.outage { at_most = 60 },
    ends(200),
}
