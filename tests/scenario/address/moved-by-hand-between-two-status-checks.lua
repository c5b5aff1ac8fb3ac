-- In a pause an administrator moves the service so quickly that Baton sees it on the standby before it has
-- looked at the old node again. That older status check is no reason to stop the only instance.
return scenario "moved by hand between two looks" {
    set { failback = false },
    at(50, pause { reason = "moving it by hand" }),
    at(55, slow("controller", "server01", 0.1)),
    at(60, bring_down("server01", "address"), bring_down("server01", "service")),
    at(60, bring_up("server02", "service"), bring_up("server02", "address")),
    expect.serves("server02", { from = 61, to = 100 }),
    ends(100),
}
