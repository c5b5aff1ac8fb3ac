return scenario "the watcher is no fence for a service that has survived a kill, even if the node falls silent" {
    at(30, survive_kill("server01", "MailService")),
    at(60, hang_service("server01", "MailService")),
    at(900, cut("controller", "server01"), cut("server01", "server02")),
    expect.logged "a resource has survived a kill",
    expect.not_logged "server02 is granted ownership",
    ends(2400),
}
