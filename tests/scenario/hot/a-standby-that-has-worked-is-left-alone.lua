return scenario "a standby that has worked is not restarted while the backend is away, and takes over at its return" {
    at(100, lose_backend("server01", "postfix"), lose_backend("server02", "postfix")),
    at(800, restore_backend("server01", "postfix"), restore_backend("server02", "postfix")),
    expect.not_logged "restart in place on server02",
    expect.serves("server02", { by = 830 }),
    ends(900),
}
