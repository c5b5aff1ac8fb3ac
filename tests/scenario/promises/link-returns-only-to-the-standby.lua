return scenario "after a loss on all nodes, the service goes where the link returns" {
    at(60, lose_carrier "server01", lose_carrier "server02"),
    at(300, restore_carrier "server02"),
    expect.active("server01", { from = 20, to = 310 }),
    expect.active("server02", { from = 325 }),
    expect.never "a broken promise",
    ends "8m",
}
