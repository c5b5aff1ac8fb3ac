-- The command removes the address, but exits with an error. The following status check decides, so the move continues.
return scenario "a stop takes effect, but reports a failure" {
    set { restarts = 0, failback = false },
    at(50, action_denies("address.delete", { on = "server01" })),
    at(60, crash_service "server01"),
    expect.serves("server02", { from = 90, to = 200 }),
    expect.moves { exactly = 1 },
    expect.never "a fence",
    ends(200),
}
