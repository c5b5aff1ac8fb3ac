return scenario "the active node loses power, and is fenced" {
    set { unconfirmed = "fence" },
    at(3, crash "server01"),
    at(15, recover "server01"),
    expect.serves("server02", { at = 26 }),
    ends(26),
}
