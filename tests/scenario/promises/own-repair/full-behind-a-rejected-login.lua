return scenario "the price 'cut off': a full service whose login is rejected looks like a dead server" {
    at(60, block_login "server01"),
    at(170, overload()),
    expect.never "two nodes serve",
    expect.serves("server02", { by = 190 }),
    expect.never "a broken promise",
    ends(200),
}
