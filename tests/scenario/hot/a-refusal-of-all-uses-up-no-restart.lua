-- All servers refuse mail, and nothing is restarted. The active node recovers and then hangs: its restart attempt must
-- still be available.
return scenario "a failure on all nodes uses up no restart attempt" {
    at(60,  break_service("server01", "postfix"), break_service("server02", "postfix")),
    at(100, recover_service "server01"),
    at(130, hang_service("server01", "postfix")),
    expect.outage { at_most = 60 },
    ends(200),
}
