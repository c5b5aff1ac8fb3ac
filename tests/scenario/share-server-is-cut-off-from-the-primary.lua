-- The primary's link to the share breaks. It looks as if the share were gone on that server.
-- The sync after the stop hangs for its 30 s, and writes may still arrive. So the node is fenced.
return scenario "the share's server is cut off from the primary" {
    set { failback = false, share_every = 5, fence = "hook" },
    at(60, cut("server01", "share")),
    expect.serves("server02", { from = 110, to = 200 }),
    expect.outage { at_most = 50 }, -- three probes, and the sync
    expect.moves { exactly = 1 },
    ends(200),
}
