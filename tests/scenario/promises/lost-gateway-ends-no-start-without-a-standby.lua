-- The service may work without the gateway, and no other node could serve.
return scenario "the gateway is lost during a slow start, and the standby is off" {
    at(20, crash "server02"),
    at(30, slow_start("server01", 100), crash_service "server01"),
    at(50, cut("server01", "gateway")),
    expect.serves("server01", { from = 140 }),
    expect.never "a broken promise",
    ends(200),
}
