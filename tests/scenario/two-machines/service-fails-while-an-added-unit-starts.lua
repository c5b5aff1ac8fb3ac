-- The service has just stopped, and does not count as failed yet, when the start of the added unit begins again.
return scenario "a hung start of an added unit does not hold up the repair of the service" {
    at(102.9, reload { edit = "add" }, slow_start("server01", 3600, "added.service")),
    at(110, slow_start("server02", 3600, "added.service")),
    at(200, unplug "server01"),
    at(280, run_outside_unit("server02", "vsftpd.service")),
    at(370, hang "controller"),
    at(480, end_outside_unit("server02", "vsftpd.service")),
    at(560, recover "controller"),
    expect.serves("server02", { from = 570 }),
    ends(660),
}
