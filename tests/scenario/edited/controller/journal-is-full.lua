return scenario "nothing is started before it is recorded" {
    at(50, fill_disk()),
    at(60, reload { set = { units = "data db web" } }),
    at(100, free_disk()),
    expect.not_logged("web on server01 is up", { to = 99 }),
    expect.logged("web on server01 is up", { from = 100, to = 130 }),
}
