-- After a power cut both servers and the controller boot together. The node that the journal names as the owner serves.
return scenario "everything restarts at once" {
    set { fence = "hook" },
    at(60,  kill_daemon {}, crash "server01", crash "server02"),
    at(300, start_daemon(), recover "server01", recover "server02"),
    expect.serves("server01", { by = 360 }),
    expect.serves("server01", { from = 360, to = 420 }),
    expect.active("server01", { at = 420 }),
    expect.standby("server02", { at = 420 }),
    expect.never "a fence",
    ends(420),
}
