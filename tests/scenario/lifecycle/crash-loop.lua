-- Three automatic restarts within two minutes are a failure.
return scenario "the service is in a crash loop" {
    set { failback = false },
    at(60, crash_loop "server01"),
    expect.serves("server02", { from = 100 }),
    expect.moves { exactly = 1 },
    expect.never "a fence",
    ends(600),
}
