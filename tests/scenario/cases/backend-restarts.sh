#!/bin/bash
# A person restarts or upgrades a database. The application after it fails meanwhile, which is no reason to act.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
RESOURCES="<unit name='db.service' port='5432'/><unit name='app.service' port='8080'/>" configure default.lua
for action in restart_service upgrade_service; do
    simulate <<END || exit
return scenario "$action" {
    at(60, $action("server01", 60, "db.service"), hang_service("server01", "app.service")),
    at(120, recover_service("server01", "app.service")),
    expect.never "a move",
    expect.not_logged "restart in place",
    ends(200),
}
END
done
