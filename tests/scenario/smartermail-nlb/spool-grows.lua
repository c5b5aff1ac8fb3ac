-- The spool grows because no message is delivered. It is on the share, so a move would not help. Baton raises an alert.
return scenario "the spool grows" {
    set { failback = false },
    at(120, bring_down("server01", "spool")),
    expect.logged("the spool grows on server01", { from = 120, to = 200 }),
    expect.active("server01", { from = 30, to = 600 }),
    expect.never "a move",
    expect.never "a command",
    ends(600),
}
