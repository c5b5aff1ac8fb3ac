return scenario "\"migrated\" leads to the next fence" {
    set { fence = "agent agent=fence_virsh server01/plug=vm1 server02/plug=vm2, "
        .. "agent agent=fence_pve server01/plug=vm1 server02/plug=vm2" },
    at(60, migrate("server01", 120)),
    expect.logged("fence_pve on server01: ok", { by = 90 }),
    expect.serves("server02", { by = 90 }),
    expect.never "two nodes serve",
}
