-- The service has moved often, and has only just begun to work. That keeps it on no node that has lost its link.
return scenario "a link is lost after many moves" {
    at(70, jam_service "server01", jam_service "server02"),
    at(2030, recover_service "server01"),
    at(2050, recover_service "server02"),
    at(2070, lose_carrier "server02"),
    expect.serves("server01", { from = 2090 }),
    expect.never "a broken promise",
    ends(2250),
}
