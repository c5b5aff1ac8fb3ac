return scenario "a move right after a new mount starts nothing on other data" {
    at(60.5, replace_share "server02", failover()),
    expect.logged "does not see the data",
    expect.serves("server01", { from = 90 }),
    expect.never "a broken promise",
    ends(200),
}
