return scenario "a failover goes on if the hung disk recovers after the first stop was sent" {
    at(106.8, reload { edit = "add" }),
    at(106.8, uninstall_service("server01", "added.service")),
    at(190, hang_disk "server01"),
    at(230, recover "server01"),
    expect.never "a broken promise",
    ends(400),
}
