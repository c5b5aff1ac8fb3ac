return scenario "a standby that has started without its backend is restarted, although the active node fails alike" {
    at(110, lose_backend("server01", "postfix"), lose_backend("server02", "postfix")),
    at(200, restart_service("server02", 87, "postfix")),
    at(300, restore_backend("server02", "postfix")),
    expect.serves("server02", { by = 1000 }),
    expect.never "a broken promise",
    ends(2600),
}
