return scenario "the active node's mount does not interrupt that of the standby" {
    at(60, crash "server01", crash "server02"),
    at(61, lose_share(), action_slow("share.mount", 15)),
    at(80, recover "server02"),
    at(84, recover "server01"),
    at(200, restore_share "server02"),
    expect.serves("server02", { from = 320, to = 400 }),
    expect.not_logged "mount share on server02: unknown",
    expect.never "a broken promise",
    ends(400),
}
