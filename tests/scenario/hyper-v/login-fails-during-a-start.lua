return scenario "a login that fails during a start ends the start: the price \"cut off\"" {
    at(90, jam_service("server01", "vsftpd.service")),
    at(270, jam_service("server02", "vsftpd.service")),
    at(290, refuse_login "server02"),
    at(930, recover "server02"),
    at(1053, refuse_login "server02"),
    expect.logged("failover to server02 failed", { from = 1053, by = 1060 }),
    expect.never "a broken promise",
    ends(1060),
}
