return scenario "after baton resume, a full service gets its tries again" {
    at(100, overload()),
    at(750, resume()),
    expect.never "a broken promise",
    ends(800),
}
