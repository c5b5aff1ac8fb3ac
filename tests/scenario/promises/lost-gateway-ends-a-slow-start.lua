return scenario "the gateway is lost during a slow start" {
    at(30, slow_start("server01", 250), crash_service "server01"),
    at(50, cut("server01", "gateway")),
    expect.serves("server02", { from = 100 }),
    expect.never "a broken promise",
    ends(150),
}
