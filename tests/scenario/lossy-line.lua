-- 5 % of the packets between controller and primary are lost for an hour. Probes with a long timeout tolerate the
-- retransmissions.
return scenario "a link loses one packet in twenty" {
    set { every = 5, timeout = 4, fence = "hook" },
    at(60, lossy("controller", "server01", 0.05)),
    at(3660, restore_link("controller", "server01")),
    expect.active("server01", { from = 30, to = 3700 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a fence",
    ends(3700),
}
