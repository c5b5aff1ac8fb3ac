return scenario "an added unit starts when a person has confirmed that the dead standby is off" {
    at(30, crash "server02"),
    at(60, reload { set = { units = "data db cache" } }),
    at(100, confirm_stopped("server02", { reason = "it is off" })),
    expect.not_logged("cache on server01 is up", { from = 60, to = 99 }),
    expect.logged("cache on server01 is up", { from = 100, to = 120 }),
}
