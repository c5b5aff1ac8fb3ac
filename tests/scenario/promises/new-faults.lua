return scenario "a brief loss of the backend, of the controller's network, and a needless rescue" {
    at(60, lose_backend "server02", unplug "controller", rescue "server01"),
    at(70, restore_backend "server02", plug_in "controller"),
    expect.never "a move",
    ends "2m",
}
