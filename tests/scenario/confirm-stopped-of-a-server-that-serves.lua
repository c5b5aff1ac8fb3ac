-- The operator wrongly confirms that a serving node is stopped. The command is refused, to prevent a split brain.
return scenario "a confirm-stopped of a server that serves" {
    at(60, confirm_stopped("server01", { reason = "I think it is off" })),
    expect.active("server01", { from = 20, to = 120 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(120),
}
