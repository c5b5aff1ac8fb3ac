-- It stands still between two commands of one step. When it goes on, the other one has had the group for
-- long, and the second command would take the address from a server that serves.
return scenario "a step does not go on after its controller stood still" {
    at(30, failover { to = "server02" }),
    at(step("stop", { on = "server01", after = 0.04 }), hang "controller"),
    at(90, recover "controller"),
    expect.serves("server01", { from = 0, to = 150 }),
    expect.not_said "$ ip address del",
    ends(150),
}
