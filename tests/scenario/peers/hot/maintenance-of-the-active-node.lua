-- The maintenance of the active node begins once the other node serves. There is no failback during the maintenance.
return scenario "maintenance of the active node" {
    at(30, maintenance("server01", { at = "server01", reason = "disks" })),
    expect.serves("server02", { from = 32, to = 900 }),
    expect.moves { exactly = 1 },
    ends(900),
}
