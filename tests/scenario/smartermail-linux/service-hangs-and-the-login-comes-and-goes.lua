-- On an overloaded server the service hangs and logins fail intermittently, so the state of the address is unknown at
-- times. This must not delay the restart.
local faults = { at(60, hang_service "server01") }
for t = 65, 200, 30 do
    faults[#faults + 1] = at(t, refuse_login "server01")
    faults[#faults + 1] = at(t + 12, recover "server01")
end
return scenario "the service hangs, and logins fail intermittently" {
    faults,
    expect.outage { at_most = 40 },
    ends(220),
}
