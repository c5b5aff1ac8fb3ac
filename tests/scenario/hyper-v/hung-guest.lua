return scenario "a guest that hangs is turned off, replaced within 15 s, and started again" {
    set { failback = false },
    at(60, hang "server01"),
    expect.serves("server02", { by = 75 }),
    expect.logged("server01 is switched on again by Hyper-V", { by = 120 }),
}
