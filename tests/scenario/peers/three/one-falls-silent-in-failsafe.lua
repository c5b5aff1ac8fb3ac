-- A standby crashes while the active node runs in failsafe mode. When that standby's promise expires, the service
-- stops.
return scenario "a standby dies in failsafe mode" {
    at(60,  lose_store()),
    at(120, crash "server02"),
    at(240, restore_store()),
    expect.serves("server01", { from = 20, to = 121 }),
    expect.serves("nobody", { from = 135, to = 240 }),
    expect.serves("server01", { from = 285, to = 300 }),
    expect.never "two nodes serve",
    ends(300),
}
