return scenario "the service is in a crash loop" {
    set { restarts = 0 }, -- The steps of a restart would depend on the phase of the loop.
    at(3, crash_loop "server01"),
    expect.serves("server02", { at = 20 }),
    ends(20),
}
