return scenario "a unit in a crash loop is restarted, although another package is being upgraded" {
    at(60, reload { edit = "add" }),
    at(160, crash_loop("server01", "added.service"), crash_loop("server02", "added.service")),
    at(160, upgrade_service("server02", 69, "vsftpd.service")),
    expect.logged("stop added.service on server02", { from = 200, by = 225 }),
    expect.never "a broken promise",
    ends(225),
}
