return scenario "idle sessions delay the repair of a hang for less than two minutes" {
    at(40, idle_sessions()),
    at(60, hang_service "server01"),
    expect.logged("restart in place", { by = 175 }),
    expect.serves "server01",
    ends(400),
}
