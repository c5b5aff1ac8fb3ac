return scenario "the owner boots and is rescued before Baton could stop it" {
    at(60, unplug "controller", crash "server01"),
    at(130, crash "server02"),
    at(140, recover "server01"),
    at(170, stop()),
    at(250, rescue "server01", plug_in "controller"),
    expect.logged "Baton guards it again",
    expect.serves("server01", { from = 260, to = 400 }),
    at(400, stop()),
    expect.serves("nobody", { from = 420, to = 430 }),
    expect.never "a broken promise",
    ends(430),
}
