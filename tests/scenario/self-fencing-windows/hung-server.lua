return scenario "a frozen server is replaced, and kills its resources when it resumes" {
    set { failback = false },
    at(60, hang "server01"),
    at(200, recover "server01"),
    expect.serves("server02", { from = 100, to = 300 }),
    expect.logged "the watcher kills the resources of server01",
}
