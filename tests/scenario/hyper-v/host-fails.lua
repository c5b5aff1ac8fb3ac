return scenario "nothing starts while the host can't turn the guest off" {
    at(50, fence_fails()),
    at(60, hang "server01"),
    expect.blocked("unconfirmed", { from = 150, to = 200 }),
    expect.serves("nobody", { from = 70, to = 200 }),
}
