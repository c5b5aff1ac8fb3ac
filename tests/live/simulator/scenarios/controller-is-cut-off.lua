return scenario "the controller can't reach the active node for a while" {
    at(3, cut("controller", "server01")),
    at(13, restore_link("controller", "server01")),
    expect.serves("server01", { at = 22 }),
    ends(22),
}
