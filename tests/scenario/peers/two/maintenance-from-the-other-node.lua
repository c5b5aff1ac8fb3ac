-- A maintenance is begun and ended by commands on the other node. The maintenance of the active node moves the service
-- first, and its end time still applies after the other peer has become the owner.
return scenario "maintenance from the other node" {
    at(30,  maintenance("server02", { at = "server01", reason = "disks" })),
    at(60,  end_maintenance("server02", { at = "server01" })),
    at(100, maintenance("server01", { at = "server02", reason = "board", ends = 200 })),
    expect.degraded("server02", { from = 35, to = 59 }),
    expect.standby("server02", { from = 80, to = 99 }),
    expect.serves("server02", { from = 130, to = 230 }),
    expect.degraded("server01", { from = 130, to = 199 }),
    expect.standby("server01", { from = 220, to = 230 }),
    ends(230),
}
