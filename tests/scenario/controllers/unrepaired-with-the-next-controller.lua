return scenario "the next controller knows that a node is unrepaired" {
    set { failback_after = 60 },
    at(30, refuse_start("server01", "address"), bring_down("server01", "address")),
    at(80, kill_daemon "controller"),
    expect.logged { "server01 is unrepaired", "controller2 takes the group" },
    expect.never "a failback",
    ends(300),
}
