-- A login may take 30 s. Baton has no record yet, and must not fence the server that serves meanwhile.
return scenario "the first login is slow" {
    set { fence = "hook" },
    at(0, cut("controller", "server01")),
    at(25, restore_link("controller", "server01")),
    expect.never "a fence",
    expect.outage { at_most = 0 },
    expect.active("server01", { from = 60 }),
    ends(90),
}
