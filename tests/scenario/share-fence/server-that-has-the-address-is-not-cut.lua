return scenario "a server that only the controller can't reach keeps its address and the share" {
    at(60, cut("controller", "server01")),
    at(100, hang_service "server01"),
    expect.logged "the node may still have clients",
    expect.serves("server01", { from = 60, to = 600 }),
    expect.not_logged "server02 is granted ownership",
}
