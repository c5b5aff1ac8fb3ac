-- Without the store nobody moves anything, and the service runs on. What failed meanwhile is mended after.
return scenario "the store is lost" {
    at(20, lose_store()),
    at(60, crash_service "server01", refuse_start "server01"),
    at(90, restore_store()),
    expect.serves("server01", { from = 0, to = 59 }),
    expect.serves("nobody", { from = 61, to = 89 }),
    expect.serves("server02", { from = 110, to = 150 }),
    ends(150),
}
