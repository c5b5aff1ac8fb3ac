-- Every ping times out on the slow link, but all other requests succeed. The server must not be fenced.
return scenario "pings time out on a slow link" {
    set { fence = "hook" },
    at(60,  slow("controller", "server01", 0.03)),
    expect.never "a fence",
    expect.never "a move",
    ends(180),
}
