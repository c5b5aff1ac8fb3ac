return scenario "the address leaves a dead server after 3 s without an ARP answer" {
    at(60, crash "server01"),
    expect.logged("got no ARP or NDP reply for the addresses for 3 s", { by = 75 }),
    expect.serves("server02", { by = 75 }),
}
