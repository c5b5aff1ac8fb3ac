-- The maintenance of the active node begins when the other one serves, and nothing comes back while it lasts.
return scenario "maintenance of the active node" {
    at(30, maintenance("server01", { at = "server01", reason = "disks" })),
    expect.serves("server02", { from = 32, to = 900 }),
    expect.moves { exactly = 1 },
    ends(900),
}
