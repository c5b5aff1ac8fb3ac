-- Baton keeps trying, and all addresses are there soon after the fault ends.
return scenario "no server can take one address" {
    at(50,  action_fails "address:fd00::100.add"),
    at(60,  bring_down("server01", "address:fd00::100")),
    at(300, action_works "address:fd00::100.add"),
    expect.outage { at_most = 400 },
    ends(600),
}
