-- A dependency of all servers (a directory, a licence, disk space) is missing for a minute. The service crashes and
-- can't start on any node. Afterwards it must recover without an operator.
return scenario "a dependency of all servers is missing for a minute" {
    at(600, crash_service "server01", refuse_start "server01", refuse_start "server02"),
    at(660, allow_start_stop "server01", allow_start_stop "server02"),
    expect.outage { at_most = 180 },
    expect.never "a block",
    ends(4500),
}
