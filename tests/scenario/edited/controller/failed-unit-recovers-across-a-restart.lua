-- The decision table stops a failed resource without asking the policy, so the engine must know of the recovery too.
return scenario "a unit has failed with the share, and batond restarts" {
    at(60, lose_share()),
    at(100, fail_unit("server01", "db")),
    at(200, restore_share()),
    at(240, kill_daemon { restart = 1 }),
    expect.not_logged("stop db", { by = 315 }),
    expect.logged("stop db", { from = 315, by = 350 }),
    ends(400),
}
