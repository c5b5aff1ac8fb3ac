-- A start that is in progress when the lease expires is aborted.
return scenario "the lease ends during a start" {
    at(30, action_slow("address.add", 8), crash "server01"),
    at(step("start", { on = "server02" }), cut("server02", "store")),
    expect.logged { "server02 does not own the group any more", "stop 10.9.0.100 on server02" },
    expect.serves("nobody", { from = 31, to = 80 }),
    ends(80),
}
