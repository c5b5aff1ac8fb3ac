#!/bin/bash
# A hung server still accepts connections, so its login probe passes. If no probe of the service has ever passed, only
# the missing status shows the failure. A refused login alone, or a fault of all nodes, causes no move.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

moves() { # TITLE SECONDS ACTIONS
    simulate <<END
return scenario "$1" {
    set { fence = "hook", failback = false },
    at($2, $3),
    expect.serves("server02", { from = 240 }),
    expect.moves { exactly = 1 },
    ends(400),
}
END
}

stays() { # TITLE ACTIONS
    simulate <<END
return scenario "$1" {
    set { fence = "hook", failback = false },
    at(60, $2),
    expect.never "a fence",
    expect.moves { exactly = 0 },
    ends(400),
}
END
}

# The node hangs after its adoption, before the first probe of the service.
configure smartermail-nlb.lua windows
moves "Windows hangs" 0.5 'hang_disk "server01"' || exit
configure_database
moves "Linux hangs" 0.5 'hang_disk "server01"' || exit
moves "the login is rejected at once, and the service hangs" 0.5 'block_login "server01", jam_service "server01"' || exit

# One probe of the port only connects, and keeps passing.
for port in 53 389 1883 3128 3306; do
    RESOURCES="<unit name='db.service' port='$port' start-timeout='40'/>" configure default.lua
    moves "the server of port $port hangs" 60 'hang_disk "server01"' || exit
    moves "its service hangs" 60 'jam_service "server01"' || exit
    stays "its login is rejected" 'block_login "server01"' || exit
done
sed -i 's,<gateway,<share path="/srv/db"/><fence kind="self"/>&,' baton.xml
simulate <<'END' || exit
return scenario "a connection does not call off self-fencing" {
    at(60, hang_disk "server01"),
    expect.serves("server02", { from = 240 }),
    ends(400),
}
END
simulate <<'END' || exit
return scenario "a request that was never answered does not count" {
    at(0, fail_probe("server01", "service_reply")),
    expect.outage { at_most = 0 },
    ends(400),
}
END

# The service has no port.
RESOURCES="<unit name='worker.service'/>" configure default.lua
moves "Linux hangs later" 60 'hang_disk "server01"' || exit
stays "the login is refused" 'refuse_login "server01"' || exit
stays "both nodes hang" 'hang_disk "server01", hang_disk "server02"' || exit

# The service has no port, but a check command, whose timeout is longer than that of the status.
RESOURCES="<unit name='worker.service' check='true'/>" configure default.lua
moves "Linux hangs, and so does the check" 60 'hang_disk "server01"' || exit
SETTINGS='<set name="status_deadline" value="1"/>' RESOURCES="<unit name='worker.service' check='true'/>" \
    configure default.lua
stays "the status times out, but the check passes" 'slow("controller", "server01", 0.7)'
