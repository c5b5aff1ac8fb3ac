-- An overloaded server: its service hangs, and the login is refused again and again, so that nobody knows for a
-- while who has the address. That does not hold the restart up.
local faults = { at(60, hang_service "server01") }
for t = 65, 200, 30 do
    faults[#faults + 1] = at(t, refuse_login "server01")
    faults[#faults + 1] = at(t + 12, recover "server01")
end
return scenario "the service hangs, and the login comes and goes" {
    faults,
    expect.outage { at_most = 40 },
    ends(220),
}
