return scenario "a Postfix that has started without its backend is restarted, although the standby fails alike" {
    at(60, lose_backend("server01", "postfix"), lose_backend("server02", "postfix")),
    at(160, crash_service("server01", "postfix")),
    at(300, restore_backend("server01", "postfix")),
    expect.active "server01",
    ends(800),
}
