-- The restored etcd has an older lock of the same member, so its release is refused. That lock must not stay for ever.
return scenario "a member hands over after etcd was restored from a backup" {
    at(100, unplug "server01"),
    at(100, unplug "server02"),
    at(180, plug_in "server02"),
    at(230, shut_down "server02"),
    at(340, roll_back_store()),
    expect.never "a broken promise",
    ends(490),
}
