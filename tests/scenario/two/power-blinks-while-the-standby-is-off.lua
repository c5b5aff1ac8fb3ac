-- The journal records that the standby was clear, so no operator has to confirm that after the restart.
return scenario "a short power cut while the standby is off" {
    at(30, pause()),
    at(40, resume()),
    at(60, crash "server02"),
    at(100, kill_daemon { restart = 30 }),
    at(100, crash "server01"),
    at(120, recover "server01"),
    expect.serves("server01", { from = 120, by = 190 }),
    expect.never "two nodes serve",
    ends(200),
}
