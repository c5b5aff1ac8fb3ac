-- The power switch does not respond. A failed fence confirms nothing, so nothing is started. After the repair, a resume
-- retries the fence at once; otherwise it is retried some minutes later.
return scenario "the fence fails" {
    set { fence = "hook", failback = false },
    at(50,  fence_fails()),
    at(60,  crash "server01"),
    at(300, fence_works()),
    at(300, resume { reason = "the power switch is repaired" }),
    expect.blocked("unconfirmed", { from = 120, to = 299 }),
    expect.serves("nobody", { from = 120, to = 299 }),
    expect.active("server02", { by = 390 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(450),
}
