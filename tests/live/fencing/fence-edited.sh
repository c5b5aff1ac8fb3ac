#!/bin/bash
# Tests that a fence's "on" counts only for the code that has said it. No power-off works here, so only the status can
# let the standby start.
# shellcheck disable=SC2317  # called through ok and wait_for
set -u
build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq
# shellcheck source=tests/live/fencing/power-lab
. "$(dirname "$0")/power-lab"

# write_KIND FILE: the status says "off" if that file exists.
write_hook() {
    mkdir -p "$work/hooks/fence-status.d"
    printf '#!/bin/sh\ntest -e %s\n' "$1" | install -m 755 /dev/stdin "$work/hooks/fence-status.d/10-status"
}
write_own() {
    install -m 644 /dev/stdin "$work/fence_own.lua" <<END
return { from_xml = function()
    return action { name = "own", run = function() return false, "the switch is broken" end,
        status = function() return exec { command = { "test", "-e", "$1" } } end }
end }
END
}

calibrate() { # KIND
    configure "<fence kind=\"$1\"/>"
    "write_$1" "$work/nodes/server01.lost"
    start_daemon batond.log
    if ! { wait_for owner_is server01 && wait_for has_reading; }; then
        fail "the fence $1 has not said on"
    fi
}
lose_server() { touch "$work/nodes/server01.lost" && rm "$work/nodes/server01.ok"; }
has_started() { [ -e "$work/nodes/server02.up" ]; }
has_decided() { has_started || { fence_has_ended fail '' && is_blocked_by unconfirmed; }; }
stays_blocked() { wait_for has_decided && ! has_started; }

set_password secret
calibrate hook
write_hook /
lose_server
ok "an edited status hook has to say on again" stays_blocked

calibrate own
write_own /
ok "the configuration is reloaded" run_baton reload
lose_server
ok "so has an edited kind of fence" stays_blocked

for kind in hook own; do
    calibrate $kind
    ok "the configuration is reloaded" run_baton reload
    stop_daemon
    "write_$kind" "$work/nodes/server01.lost"
    lose_server
    start_daemon batond.log
    ok "the reading of the fence $kind outlasts a restart, and a copy of the same text" wait_for has_started
done
echo "$passed passed, 0 failed"
