-- The standby is healthy, but may not take over without a person. So it is no reason to give up the start.
return scenario "a start on a node without its gateway is not repeated without end" {
    at(60, stop()),
    at(70, cut("server01", "gateway")),
    at(120, start()),
    expect.serves("server01", { from = 130, to = 200 }),
    expect.blocked("ask", { at = 200 }),
    expect.never "a broken promise",
    ends(200),
}
