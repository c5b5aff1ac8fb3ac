-- etcd is rolled back to a state without the pause. No operator has resumed the group, so it is blocked. A watch does
-- not report older revisions; the next read detects the rollback.
return scenario "etcd is rolled back to before a pause" {
    at(60,  pause { at = "server01", reason = "the cellar is under water" }),
    at(90,  roll_back_store()),
    at(150, resume { at = "server01", reason = "the store is the right one" }),
    expect.blocked("epoch", { from = 92, to = 149 }),
    expect.never "two nodes serve",
    expect.serves("server01", { from = 170, to = 200 }),
    ends(200),
}
