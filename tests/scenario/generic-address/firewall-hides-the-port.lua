return scenario "a service that answers the standby is left alone, until it hangs" {
    set { fence = "hook" },
    at(40, hide_ports "server01"),
    expect.active("server01", { from = 20, to = 199 }),
    expect.logged "but not the controller",
    at(200, hang_service "server01"),
    expect.logged("restart in place done", { by = 230 }),
    at(300, cut("controller", "server01")),
    expect.serves("server01", { from = 230, to = 319 }),
    at(320, crash_service "server01"),
    expect.serves("server02", { by = 345 }),
}
