return scenario "switching on is tried again" {
    at(0, action_fails("server01.power.on", { times = 3 })),
    at(60, hang "server01"),
    expect.serves("server02", { by = 75 }),
    expect.standby("server01", { by = 200 }),
}
