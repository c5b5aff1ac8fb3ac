-- Nobody can stop the NLB node of a server that says nothing. Nothing answers at the cluster's address,
-- so the file server's fence is enough, and no power switch is used.
return scenario "a dead server is cut off the share" {
    set { failback = false, fence = "share server=root@nas01", restarts = 0 },
    at(61.1, hang "server01"),
    expect.logged { "fence: cut off the share on server01: ok", "server02 is granted the baton" },
    expect.logged("server02 is granted the baton", { by = 86.1 }),
    expect.active("server02", { by = 200 }),
    expect.serves "server02",
    at(300, recover "server01"),
    expect.logged "give the share back on server01: ok",
    expect.standby("server01", { by = 450 }),
}
