return scenario "the first start needs no approval" {
    running {},
    expect.serves("server01", { from = 60, to = 100 }),
    expect.blocked("none", { from = 0, to = 100 }),
    ends(100),
}
