return scenario "a rescued service keeps its address and permit while an upgrade has stopped it" {
    at(80, unplug "controller", crash "server01"),
    at(120, rescue "server02"),
    at(230, plug_in "controller"),
    at(330, upgrade_service("server02", 40)),
    expect.not_logged("unexpected instance", { to = 369 }),
    expect.never "a broken promise",
    ends(450),
}
