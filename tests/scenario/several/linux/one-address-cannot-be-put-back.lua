-- The other server can serve at all addresses, so it gets them.
return scenario "one address can't be put back" {
    set { failback = false },
    at(50, action_fails("address:fd00::100.add", { on = "server01" })),
    at(60, bring_down("server01", "address:fd00::100")),
    expect.serves("server02", { from = 150, to = 300 }),
    expect.active("server02", { from = 150, to = 300 }),
    expect.moves { exactly = 1 },
    ends(300),
}
