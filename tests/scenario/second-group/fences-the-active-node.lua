return scenario "the second group fences the node on which both run" {
    set { fence = "hook" },
    at(30, second_group "server01"),
    at(60, second_group(cut("controller", "server01")), second_group(cut("server01", "server02"))),
    expect.logged("second group: server02 FailingOver → Active", { by = 120 }),
    expect.serves("server02", { from = 140 }),
}
