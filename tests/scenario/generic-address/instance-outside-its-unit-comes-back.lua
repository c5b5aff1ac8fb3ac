-- A supervisor starts the process again as soon as Baton has ended it.
return scenario "an instance that survives its eviction is a failed stop" {
    at(0, action_lies("service:vsftpd.service.evict", { on = "server01" })),
    at(50, run_outside_unit "server01"),
    expect.logged { "evict", "server01 is not confirmed stopped", "restore on server01 begins" },
    expect.never "a move",
    ends(100),
}
