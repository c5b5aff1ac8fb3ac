return scenario "an address stays once the service has answered with an error on every node" {
    at(80, shut_down "server01", shut_down "server02", shut_down "server03"),
    at(150, recover "server02"),
    at(160, recover "server01", recover "server03"),
    at(168, lose_backend("server01", "postfix"), lose_backend("server02", "postfix")),
    at(170, lose_backend("server03", "postfix")),
    expect.never "a broken promise",
    ends "5m",
}
