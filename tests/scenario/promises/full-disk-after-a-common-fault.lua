-- The service has failed on both servers, so it would stay where it is. A full disk is a reason to try the other again.
return scenario "a full disk after a common fault" {
    at(30, break_service "server01", break_service "server02"),
    at(1000, recover_service "server01", fill_node_disk "server02"),
    expect.serves("server01", { at = 2400 }),
    expect.never "a broken promise",
    ends(2400),
}
