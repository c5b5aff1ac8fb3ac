return scenario "the repair of one link does not plug a node in" {
    at(60, cut("server02", "controller"), unplug "server02"),
    at(90, restore_link("server02", "controller")),
    expect.not_logged("server02 ssh fail → ok", { to = 199 }),
    at(200, plug_in "server02"),
    expect.logged("server02 ssh fail → ok", { from = 200 }),
    ends(300),
}
