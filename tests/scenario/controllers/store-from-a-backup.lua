-- etcd is restored to its state before a failover, and names server01 as the active node again. The nodes keep the
-- newer epoch, so the group is blocked until an operator resumes it.
return scenario "the store is restored from a backup" {
    at(30, failover { to = "server02" }),
    at(40, lose_store()),
    at(60, roll_back_store(), restore_store()),
    at(120, resume()),
    at(150, crash_service "server02", refuse_start "server02"),
    expect.serves("server02", { from = 31, to = 149 }),
    expect.blocked("epoch", { from = 80, to = 119 }),
    expect.owner("server02", { from = 125, to = 149 }),
    expect.serves("server01", { from = 155, to = 200 }),
    ends(200),
}
