-- An address that stayed on server01 would let two servers serve.
return scenario "the guardian takes all addresses away" {
    at(60, hang_daemon "server01"),
    expect.serves("server02", { from = 90, to = 200 }),
    expect.outage { at_most = 15 },
    ends(200),
}
