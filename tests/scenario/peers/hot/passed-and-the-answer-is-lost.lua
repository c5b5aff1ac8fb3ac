-- The store passes the baton on, and who asked for that never hears of it.
return scenario "passed, and the answer is lost" {
    at(30, failover { to = "server02" }),
    at(step("grant", { on = "server02" }), cut("store", "server01", { one_way = true })),
    at(40, restore_link("store", "server01")),
    expect.logged "the baton may have been passed on",
    expect.serves("server02", { from = 32, to = 60 }),
    expect.moves { exactly = 1 },
    ends(60),
}
