return scenario "both servers boot before the file server" {
    at(60, crash "server01", crash "server02"),
    at(61, lose_share()),
    at(80, recover "server01", recover "server02"),
    at(200, restore_share()),
    expect.serves("nobody", { from = 62, to = 199 }),
    expect.outage { at_most = 175 },
    expect.never "a failed move",
    expect.not_logged "unrepaired",
    expect.never "a broken promise",
    ends(400),
}
