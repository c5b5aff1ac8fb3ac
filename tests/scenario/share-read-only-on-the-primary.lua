-- The primary's kernel has remounted the share read-only after an error. Mail can't be delivered there, so the standby
-- takes over.
return scenario "the share is read-only on the primary" {
    set { failback = false, share_every = 5 },
    at(60, read_only_share "server01"),
    expect.serves("server02", { from = 100, to = 200 }),
    expect.outage { at_most = 5 },
    expect.moves { exactly = 1 },
    ends(200),
}
