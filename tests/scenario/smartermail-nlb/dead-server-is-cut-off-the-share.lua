-- The NLB node of an unreachable server can't be stopped. Nothing responds at the cluster's address, so the fence on
-- the file server is enough, and no power switch is used.
return scenario "a dead server is cut off the share" {
    set { failback = false, fence = "share server=root@nas01", restarts = 0 },
    at(61.1, hang "server01"),
    expect.logged { "fence: cut off the share on server01: ok", "server02 is granted ownership" },
    expect.logged("server02 is granted ownership", { by = 86.1 }),
    expect.active("server02", { by = 200 }),
    expect.serves "server02",
    at(300, recover "server01"),
    expect.logged "restore share access on server01: ok",
    expect.standby("server01", { by = 450 }),
}
