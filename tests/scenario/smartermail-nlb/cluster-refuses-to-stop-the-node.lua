-- The RPC that stops the NLB node fails. The planned move is cancelled, and mail and web mail are not affected.
return scenario "the cluster refuses to stop the node" {
    set { failback = false },
    at(50, action_fails("address.delete", { on = "server01" })),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.active("server01", { from = 20 }),
    expect.logged "move to server02 cancelled: stop NLB node on server01",
    expect.not_logged "stop MailService",
    ends(200),
}
