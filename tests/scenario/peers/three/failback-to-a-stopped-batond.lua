-- With failsafe, too, the target must agree. The command is given on a third node, which reports the result. The
-- next move without a named target prefers the node that has not failed to agree.
return scenario "a failback to a node whose batond was just stopped" {
    at(30, failover { to = "server02" }),
    at(60, hang_daemon "server01"),
    at(60.5, failback { at = "server03" }),
    at(66.5, failover { at = "server02" }),
    expect.logged "was refused: failback to server01 cancelled: nothing was stopped, because server01 did not agree",
    expect.serves("server02", { from = 32, to = 66 }),
    expect.serves("server03", { from = 68, to = 100 }),
    expect.outage { at_most = 1 },
    ends(100),
}
