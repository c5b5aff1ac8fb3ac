return scenario "a server that dies during its upgrade is replaced as usual" {
    set { fence = "hook" },
    at(40, upgrade_service("server01", 500)),
    at(60, crash "server01"),
    expect.serves("server02", { by = 85 }),
}
