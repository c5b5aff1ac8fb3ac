return scenario "a paused group switches no server on, and after a long pause it stays off" {
    at(60, hang "server01"),
    at(72, pause()),
    at(1100, resume()),
    expect.logged("it stays off: the node was fenced more than 15 minutes ago", { by = 1120 }),
    expect.not_logged("is switched on again", { by = 1200 }),
}
