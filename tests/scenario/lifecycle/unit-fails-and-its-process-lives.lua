-- The process is killed before the service is started again, on either node.
return scenario "a unit fails, and its process keeps running" {
    at(60, fail_unit "server01"),
    expect.logged("is down", { from = 60 }),
    expect.outage { at_most = 15 },
    expect.never "two nodes serve",
    expect.never "a fence",
    ends(600),
}
