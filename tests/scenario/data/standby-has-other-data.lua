return scenario "a standby with other data gets no move, also after a restart of batond" {
    at(60, replace_share "server02"),
    at(90, maintenance("server01", { reason = "kernel update" })),
    at(150, crash "server01"),
    at(155, kill_daemon { restart = 5 }),
    at(200, confirm_stopped("server01", { reason = "it is off" })),
    expect.serves("server01", { from = 1, to = 149 }),
    expect.serves("nobody", { from = 151, to = 399 }),
    expect.logged "does not see the data",
    at(400, restore_share "server02"),
    expect.serves("server02", { from = 480 }),
    expect.never "a broken promise",
    ends(500),
}
