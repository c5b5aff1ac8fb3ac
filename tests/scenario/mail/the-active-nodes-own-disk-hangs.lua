-- The active node's own disk hangs: it answers pings and takes connections, but nobody can log in, and no mail is
-- taken. It can't be stopped, so it is fenced.
return scenario "the active node's own disk hangs" {
    set { fence = "hook", failback = false },
    at(60, hang_disk "server01"),
    expect.serves("server02", { from = 200, to = 400 }),
    expect.outage { at_most = 120 },
    expect.moves { exactly = 1 },
    ends(400),
}
