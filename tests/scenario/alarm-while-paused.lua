-- Unlike an operator's command, an alarm can't move a paused group.
return scenario "an alarm does not lift a pause" {
    set { alerts = "command" },
    at(50,  pause { reason = "kernel update" }),
    at(60,  alert.down "server01"),
    at(120, resume()),
    expect.logged { "server01 is down: refused: the group is paused" },
    expect.never "a move",
    ends(240),
}
