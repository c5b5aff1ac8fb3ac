-- The standby's probe has not counted as failed yet when the service is to move there.
return scenario "a planned move looks at the target's share before it stops the service" {
    at(60, lose_share "server02"),
    at(63, failover()),
    expect.serves("server01", { from = 1 }),
    expect.not_logged "unrepaired",
    expect.never "a broken promise",
    ends(120),
}
