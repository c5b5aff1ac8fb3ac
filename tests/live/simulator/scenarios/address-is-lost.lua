return scenario "the address is removed by hand" {
    at(3, bring_down("server01", "address")),
    expect.serves("server01", { at = 10 }),
    ends(10),
}
