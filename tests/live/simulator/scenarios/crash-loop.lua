return scenario "the service is in a crash loop" {
    at(3, crash_loop "server01"),
    expect.serves("server02", { at = 30 }),
    ends(30),
}
