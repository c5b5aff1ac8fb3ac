return scenario "a full share is a warning, and bars no restart" {
    set { fence = "hook" },
    at(40, fill_share()),
    expect.logged("share passes, but", { by = 60 }),
    at(100, crash_service "server01"),
    expect.serves("server01", { from = 115, to = 200 }),
    expect.never "a fence",
}
