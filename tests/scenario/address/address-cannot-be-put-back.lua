-- The primary loses the address and can't add it again. After the repair has failed, the service moves to the standby.
return scenario "the address is lost and cannot be put back" {
    set { failback = false },
    at(50, action_fails("address.add", { on = "server01" })),
    at(60, bring_down("server01", "address")),
    expect.serves("server02", { by = 180 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(240),
}
