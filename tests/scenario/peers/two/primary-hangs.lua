-- The active node's whole machine hangs, including its guardian. The lease expires, and the other node takes over. When
-- the machine resumes, the overdue guardian stops the service at once.
return scenario "the primary hangs and wakes up, among peers" {
    set { failback = false },
    at(60,  hang "server01"),
    at(200, recover "server01"),
    expect.serves("server02", { from = 85, to = 199 }),
    expect.serves("server02", { from = 205, to = 260 }),
    expect.standby("server01", { by = 240 }),
    expect.moves { exactly = 1 },
    ends(260),
}
