return scenario "ten seconds are enough to learn the peak, also with quiet probes" {
    at(55, forked_sessions()),
    at(65, hang_service "server01"),
    expect.not_logged "passes, but port",
    expect.logged("restart in place", { by = 195 }),
    ends(300),
}
