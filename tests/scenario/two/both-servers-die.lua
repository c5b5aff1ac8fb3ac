-- Both servers lose power. The standby boots first, and takes over after the fence has confirmed that the primary is
-- off.
return scenario "both servers die" {
    set { fence = "hook", failback_after = 60 },
    at(60,  crash "server01", crash "server02"),
    at(300, recover "server02"),
    at(600, recover "server01"),
    expect.serves("nobody", { from = 61, to = 299 }),
    expect.serves("server02", { by = 380 }),
    expect.serves("server02", { from = 380, to = 650 }),
    expect.active("server01", { by = 720 }),
    ends(760),
}
