-- The processes are gone, but their writes would arrive later. Only a reset prevents that.
return scenario "the guardian can't sync the share" {
    set { failback = false },
    at(50, delay_writes "server01"),
    at(60, cut("server01", "share")),
    at(60, hang_daemon "server01"),
    expect.serves("server02", { from = 90, to = 160 }),
    expect.logged "the watchdog switches server01 off",
    expect.never "two nodes serve",
    ends(160),
}
