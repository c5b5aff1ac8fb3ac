-- An operator moves the address by hand during a pause. The guardian removes it while the other node owns the group.
-- Once the owner is confirmed stopped, the address stays.
return scenario "moved by hand in a pause" {
    at(30, pause { reason = "by hand" }),
    at(35, bring_down("server01", "address")),
    at(50, bring_up("server02", "address")),
    at(80, confirm_stopped("server01", { at = "server01", reason = "stopped" })),
    at(90, bring_up("server02", "address")),
    expect.logged { "only baton-guardian stops it. To move the service by hand",
        "the guardian of server02 has stopped" },
    expect.serves("server02", { from = 91, to = 150 }),
    expect.owner("server02", { from = 110, to = 150 }),
    ends(150),
}
