-- The journal is empty, and SSH to the serving node fails. The service also starts by itself on the other node.
-- Adopting that node would bring the address up twice.
return scenario "first start while the active node is out of reach" {
    at(0, cut("controller", "server01"), bring_up("server02", "service")),
    at(120, restore_link("controller", "server01")),
    expect.blocked("unconfirmed", { at = 100 }),
    expect.serves("server01", { from = 0, to = 200 }),
    ends(200),
}
