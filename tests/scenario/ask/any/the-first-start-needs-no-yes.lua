return scenario "the first start needs no yes" {
    serving {},
    expect.serves("server01", { from = 60, to = 100 }),
    expect.hold("none", { from = 0, to = 100 }),
    ends(100),
}
