return scenario "a failure stays common although a witness has connected to the returning node" {
    at(100, lose_backend("server01", "shop.service"), lose_backend("server02", "shop.service")),
    at(560, unplug "server02"),
    at(670, plug_in "server02"),
    expect.not_logged "failover begins: server02",
    expect.never "a broken promise",
    ends(1100),
}
