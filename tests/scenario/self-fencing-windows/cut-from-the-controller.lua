return scenario "a node that finds its tombstone stops before its lease ends" {
    at(10, slow_stop("server01", 90, "MailService")),
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    expect.serves("server02", { by = 110 }),
    expect.not_logged "the watcher kills",
}
