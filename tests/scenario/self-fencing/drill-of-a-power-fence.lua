return scenario "a fence drill tests the first level, and waits until the node has booted" {
    set { fence = "hook, self" },
    at(60, fence_drill()),
    at(400, recover "server01"),
    expect.serves("server02", { from = 75, to = 400 }),
    expect.not_logged "is revoked",
    expect.logged "server01 was fenced, and has booted again",
    expect.serves("server01", { from = 500, to = 520 }),
    ends(520),
}
