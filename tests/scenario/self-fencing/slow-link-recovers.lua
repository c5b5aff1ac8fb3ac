return scenario "probes that have timed out on a slow link restart nothing when it recovers" {
    at(120, crash_loop("server01", "vsftpd.service")),
    at(220, slow("controller", "server01", 2.354)),
    at(229, slow("controller", "server02", 2.354)),
    at(247, restore_link("controller", "server02")),
    expect.outage { at_most = 0, from = 200 },
    expect.never "a broken promise",
    ends(300),
}
