-- A typing error in the address. The new machine is neither repaired, nor started, nor fenced in the
-- place of the old one, also if it can't be asked at first.
return scenario "another machine has the active node's name" {
    set { fence = "hook" },
    at(30,  cut("controller", "server01"), replace "server01"),
    at(60,  restore_link("controller", "server01")),
    at(120, recover "server01"),
    expect.logged("another machine answers under this name", { from = 30, to = 35 }),
    expect.never "a command",
    expect.active("server01", { from = 140, to = 150 }),
    ends(150),
}
