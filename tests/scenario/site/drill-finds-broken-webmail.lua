-- An optional resource fails no move. But a drill is to show what a failover would lose.
return scenario "the webmail works only on the active server" {
    at(50, refuse_start("server02", "nginx.service")),
    at(60, drill()),
    expect.logged "the optional resource nginx.service did not work on server02",
    expect.never "a failed move",
    expect.serves "server01",
    ends(300),
}
