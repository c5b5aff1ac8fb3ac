return scenario "an unrepaired standby is tried again while the policy's probe of a port fails" {
    at(50, action_fails("address.add", { on = "server02" })),
    at(60, break_service "server01"),
    at(200, action_works "address.add"),
    expect.serves("server02", { from = "14m" }),
    expect.never "a broken promise",
    ends "15m",
}
