-- The node's results are reset when the controller's link returns. The second time, the share hangs.
return scenario "a slow share is no outage when the controller's link returns, and a hung one is" {
    at(70, slow_share("server01", 8)),
    at(150, cut("controller", "gateway")),
    at(160, restore_link("controller", "gateway")),
    at(200, cut("controller", "gateway")),
    at(209, slow_share("server01", 3600)),
    at(210, restore_link("controller", "gateway")),
    expect.serves("server01", { from = 10, to = 208 }),
    expect.serves("server02", { from = 290 }),
    expect.never "a broken promise",
    ends(320),
}
