-- During a pause an operator moves the service so quickly that Baton sees it on the standby before it checks the old
-- node again. The stale status of the old node must not cause a stop of the only instance.
return scenario "moved by hand between two status checks" {
    set { failback = false },
    at(50, pause { reason = "moving it by hand" }),
    at(55, slow("controller", "server01", 0.1)),
    at(60, bring_down("server01", "address"), bring_down("server01", "service")),
    at(60, bring_up("server02", "service"), bring_up("server02", "address")),
    expect.serves("server02", { from = 61, to = 100 }),
    ends(100),
}
