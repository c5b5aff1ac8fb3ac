-- The primary hangs, so no other server can stop its NLB node. The next fence level must switch it off.
return scenario "a server that hangs is switched off" {
    set { failback = false, fence = "hook", restarts = 0 },
    at(60, hang "server01"),
    expect.active("server02", { by = 290 }),
    expect.serves "server02",
    ends(400),
}
