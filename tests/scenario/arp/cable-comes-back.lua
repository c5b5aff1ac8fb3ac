return scenario "a server whose cable is back loses the address" {
    set { failback = false },
    at(60, cut("controller", "server01"), cut("server02", "server01"), cut("client", "server01")),
    expect.active("server02", { by = 75 }),
    at(120, restore_link("controller", "server01"), restore_link("server02", "server01"),
        restore_link("client", "server01")),
    expect.serves("server02", { from = 130, to = 200 }),
    expect.standby("server01", { by = 150 }),
}
