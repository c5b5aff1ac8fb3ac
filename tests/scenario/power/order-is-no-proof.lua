return scenario "a power-off that is accepted and ignored moves nothing; a server that is off stays off" {
    at(0, action_lies "server01.power.off"),
    at(60, hang "server01"),
    expect.blocked("unconfirmed", { from = 120, to = 199 }),
    at(200, action_fails "server01.power.off"),
    at(300, crash "server01"),
    expect.serves("server02", { by = 600 }),
    expect.not_logged("is switched on again", { by = 700 }),
}
