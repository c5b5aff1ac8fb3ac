return scenario "a start is not waited out on a node that has lost the share" {
    at(30, queue_start("server02", 3600)),
    at(40, failover {}),
    at(45, lose_share "server02"),
    expect.serves("server01", { from = 90, to = 120 }),
}
