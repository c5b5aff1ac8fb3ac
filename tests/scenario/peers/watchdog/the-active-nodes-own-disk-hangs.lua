-- The active node can't stop its service. It keeps its lease until the watchdog has reset it.
return scenario "the active node's own disk hangs" {
    set { failback = false, deadline = 10 },
    at(60, hang_disk "server01"),
    expect.logged "the watchdog switches server01 off",
    expect.serves("server02", { from = 60, by = 150 }),
    expect.never "two nodes serve",
    ends(160),
}
