return scenario "with power-on=false a fenced server stays off" {
    set { fence = "agent agent=fence_virsh power-on=false server01/plug=vm1 server02/plug=vm2" },
    at(60, hang "server01"),
    expect.serves("server02", { by = 75 }),
    expect.degraded("server01", { from = 80, to = 300 }),
}
