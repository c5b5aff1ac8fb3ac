-- The standby is started by hand while batond is down. The journal names the owner, so the other instance is stopped
-- automatically.
return scenario "split brain after a restart of the daemon" {
    at(60,  kill_daemon { restart = 60 }),
    at(70,  bring_up("server02", "service"), bring_up("server02", "address")),
    expect.active("server01", { by = 140 }),
    expect.standby("server02", { by = 140 }),
    expect.serves("server01", { from = 140, to = 200 }),
    expect.never "a move",
    expect.never "a block",
    ends(200),
}
