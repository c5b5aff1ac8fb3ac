return scenario "a restart that a full journal has kept from beginning does not make the node unrepaired" {
    at(60, fill_disk()),
    at(140, jam_service("server01", "vsftpd.service")),
    at(210, free_disk()),
    expect.never "a broken promise",
    ends(816.546),
}
