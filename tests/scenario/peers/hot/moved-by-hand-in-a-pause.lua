-- In a pause somebody moves the address by hand. While the other one owns the group the guardian takes it
-- away; once that one is confirmed stopped, it stays.
return scenario "moved by hand in a pause" {
    at(30, pause { reason = "by hand" }),
    at(35, bring_down("server01", "address")),
    at(50, bring_up("server02", "address")),
    at(80, confirm_stopped("server01", { at = "server01", reason = "stopped" })),
    at(90, bring_up("server02", "address")),
    expect.logged { "only its guardian stops it. To move it by hand", "the guardian of server02 has stopped" },
    expect.serves("server02", { from = 91, to = 150 }),
    expect.owner("server02", { from = 110, to = 150 }),
    ends(150),
}
