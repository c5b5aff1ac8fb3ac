-- A node's address is mistyped in the configuration. The wrong machine must not be repaired, started or fenced in place
-- of the right one, even if it is unreachable at first.
return scenario "another machine has the active node's name" {
    set { fence = "hook" },
    at(30,  cut("controller", "server01"), replace "server01"),
    at(60,  restore_link("controller", "server01")),
    at(120, recover "server01"),
    expect.logged("this may be another machine under the same name", { from = 30, to = 35 }),
    expect.never "a command",
    expect.active("server01", { from = 140, to = 150 }),
    ends(150),
}
