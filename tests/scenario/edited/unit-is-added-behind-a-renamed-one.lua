return scenario "a unit that waits for a move has not worked just because the old units run" {
    at(60, reload { edit = "names" }),
    at(100, reload { edit = "add" }),
    at(100, crash_loop("server01", "added.service"), crash_loop("server02", "added.service")),
    at(150, failover()),
    expect.not_logged("start added resources", { to = 149 }),
    expect.serves("server02", { at = 400 }),
    expect.moves { exactly = 1 },
    expect.never "a broken promise",
    ends(400),
}
