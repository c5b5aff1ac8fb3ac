-- The other server could stop the NLB node of the lost one, but SmarterMail there would still write to the share.
return scenario "the cluster alone does not fence a lost server" {
    set { failback = false, fence = "hook", restarts = 0 },
    at(0, fence_fails()),
    at(60, cut("controller", "server01"), hang_service "server01"),
    expect.logged "is not seen stopped, and may still write",
    expect.not_logged "Stop-NlbClusterNode",
    expect.never "a move",
    expect.serves("server01", { from = 30, to = 600 }),
    ends(600),
}
