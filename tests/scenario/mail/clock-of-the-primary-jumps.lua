-- The primary's clock is an hour behind. A wrong clock only bars a takeover, so the service stays.
return scenario "the primary's clock jumps" {
    set { clock_every = 20, failback_after = 60 },
    at(60,  jump_clock("server01", -3600)),
    at(300, jump_clock("server01", 3600)),
    expect.logged("clock ok → fail", { from = 60, to = 150 }),
    expect.serves("server01", { from = 20, to = 540 }),
    expect.never "a move",
    ends(540),
}
