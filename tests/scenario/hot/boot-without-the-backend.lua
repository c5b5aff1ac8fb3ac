return scenario "a service that fails alike on all nodes gets a restart after two minutes" {
    at(70, crash "server01"),
    at(70, lose_backend("server01", "postfix")),
    at(70, lose_backend("server02", "postfix")),
    at(80, recover "server01"),
    at(350, restore_backend("server01", "postfix")),
    expect.never "a broken promise",
    ends "20m",
}
