-- Its renewals often reach etcd, so the member stays registered. But it rarely learns that.
return scenario "a member with a lossy link to etcd takes no group from a steady one" {
    at(60, lossy("controller", "store", 0.78)),
    expect.not_logged("takes over the group", { from = 600, to = 1800 }),
    expect.never "a broken promise",
    ends(1800),
}
