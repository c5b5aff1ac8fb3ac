-- restarts = 0: Baton would try a restart only if the power fails during a login probe, which depends on timing.
return scenario "the active node loses power, and is fenced" {
    set { fence = "hook", restarts = 0 },
    at(3, crash "server01"),
    at(15, recover "server01"),
    expect.serves("server02", { at = 26 }),
    ends(40), -- A share probe from just before the boot times out, and the next one is delayed.
}
