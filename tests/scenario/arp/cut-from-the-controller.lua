return scenario "a server that only the controller can't reach keeps its address" {
    at(60, cut("controller", "server01")),
    expect.logged "server02 reports that",
    expect.serves("server01", { from = 60, to = 600 }),
    expect.not_logged "server02 is granted ownership",
}
