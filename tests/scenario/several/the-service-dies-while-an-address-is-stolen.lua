-- A machine with one of the further addresses does not explain why the service is silent at the first.
return scenario "the service dies while another machine has the second address" {
    set { failback = false, restarts = 0 },
    at(60,  steal_address "10.9.0.101"),
    at(120, refuse_start "server01"),
    at(120, crash_service "server01"),
    expect.serves("server02", { from = 240, to = 400 }),
    expect.moves { exactly = 1 },
    ends(400),
}
