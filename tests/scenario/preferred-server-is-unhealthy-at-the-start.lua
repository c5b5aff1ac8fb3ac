-- The service runs nowhere, and the preferred server has lost its share. The other server is started, and the preferred
-- one takes over when it has been healthy for long enough.
return scenario "the preferred server is unhealthy at the start" {
    set { share_every = 2, failback_after = 60 },
    running {},
    at(0,   lose_share "server01"),
    at(200, restore_share "server01"),
    expect.serves("server02", { from = 60, to = 240 }),
    expect.degraded("server01", { by = 40 }),
    expect.active("server01", { by = 320 }),
    expect.never "a block",
    ends(360),
}
