-- The new guardian feeds the watchdog again, so it must also know the old deadline.
return scenario "batond and its guardian are killed while etcd is cut off" {
    set { failback = false },
    at(60, cut("server01", "store")),
    at(62, kill_guardian "server01", kill_daemon("server01", { restart = 0.5 })),
    expect.serves("server02", { from = 90 }),
    expect.never "two nodes serve",
    ends(120),
}
