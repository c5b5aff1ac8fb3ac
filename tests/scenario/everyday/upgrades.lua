return scenario "Baton waits for a package manager, with a bound, and then starts what it has left stopped" {
    at(40, upgrade_service("server01", 200)),
    expect.serves("nobody", { from = 41, to = 239 }),
    expect.serves("server01", { from = 245, to = 299 }),
    at(300, upgrade_service("server01", 5000)),
    expect.serves("nobody", { from = 301, to = 899 }),
    expect.serves("server01", { from = 910, to = 950 }),
    expect.not_logged "restart in place",
    expect.not_logged "$ stop",
    expect.never "a move",
}
