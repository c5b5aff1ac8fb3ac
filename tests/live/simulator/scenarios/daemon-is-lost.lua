return scenario "a forking unit loses its daemon" {
    at(5, lose_daemon "server01"),
    expect.serves("server01", { at = 12 }),
    ends(12),
}
