return scenario "a peer that loses its lease during each start lets the other one serve" {
    at(0, lossy("server01", "store", 0.3)),
    at(15, slow_start("server01", 45)),
    expect.serves("server02", { at = 200 }),
}
