-- What the active node asks the store arrives, and no answer comes back. The store thinks that its lease
-- lives; the active node can't know, and stops. Then it lets its lease run out, so that another can serve.
return scenario "the answers of the store do not arrive" {
    at(60,  cut("store", "server01", { one_way = true })),
    at(200, restore_link("store", "server01")),
    expect.serves("nobody", { from = 69, to = 70 }),
    expect.serves("server02", { from = 85, to = 300 }),
    expect.never "two nodes serve",
    ends(300),
}
