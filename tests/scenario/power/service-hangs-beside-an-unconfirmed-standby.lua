-- After the reload, server02 is no longer clear: the added unit may run there.
return scenario "a hung service is restarted after a fence of the silent standby that might run it" {
    at(110, hang "server02"),
    at(200, reload { edit = "add" }),
    at(210, hang_service("server01", "vsftpd.service")),
    expect.outage { at_most = 45 },
    expect.never "a broken promise",
    ends(400),
}
