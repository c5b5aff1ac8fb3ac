#!/bin/bash
# A login is not part of a resource's identity: a change of the setting sudo applies at once, and restarts nothing.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

for change in false:true true:false; do
    RESOURCES='<unit name="nginx.service" port="80"/>' SETTINGS="<set name='sudo' value='${change%:*}'/>" configure - <<'END'
local remote, resource = require "remote", require "resource"
return policy { resources = { resource.new { kind = "own", name = "queue", status = { "queue", "status" },
    start = remote.as_root { "queue", "start" }, stop = remote.as_root { "queue", "stop", param.flag or "--old" } } } }
END
    simulate <<END || fail "the change of sudo $change disturbs the service"
return scenario "only the login" { at(60, reload { set = { sudo = ${change#*:} } }),
    expect.serves("server01", { from = 20 }), ends(120) }
END
    ! grep "previous configuration" timeline || fail "the change of sudo $change counts as a change of a resource"

    simulate <<END || fail "the service does not move after the change of sudo $change"
return scenario "also a command" { at(60, reload { set = { sudo = ${change#*:}, flag = "--new" } }),
    at(80, failover { to = "server02" }), expect.serves("server02", { from = 100 }), ends(120) }
END
    grep 'server01 .*queue stop --old' timeline >stop || fail "the recorded stop command is not used"
    uses_sudo=false
    if grep -q sudo stop; then
        uses_sudo=true
    fi
    [ $uses_sudo = "${change#*:}" ] || fail "the recorded stop command does not fit the new login: $(cat stop)"
done
