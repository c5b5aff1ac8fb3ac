-- A probe that fails on all nodes must not prevent a failover for a fault that only the active node has.
return scenario "all disks are full, and the active node loses its share" {
    set { failback = false },
    at(30, fill_node_disk "server01", fill_node_disk "server02"),
    at(90, lose_share "server01"),
    expect.logged "failover begins: server01 → server02",
    ends(200),
}
