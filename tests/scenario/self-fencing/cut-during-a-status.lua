-- The first status after the reload also stores the stop list. That request is lost, and the status ends 7 s later.
return scenario "a status that ends late does not count as a sign of life" {
    set { status_deadline = 10 },
    at(60, reload()),
    at(62.11, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    expect.not_logged "answers again",
    expect.serves("server02", { by = 97 }),
}
