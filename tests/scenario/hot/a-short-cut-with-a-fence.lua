return scenario "a cut of two seconds begins no failover" {
    set { fence = "hook" },
    at(60, cut("server01", "controller"), cut("server01", "server02")),
    at(62, restore_link("server01", "controller"), restore_link("server01", "server02")),
    expect.not_logged "failover begins",
    expect.never "a command",
    ends(100),
}
