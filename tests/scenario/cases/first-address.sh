#!/bin/bash
# A service that ran before its group was created gets its floating address without an outage or a restart. If that
# server can't have the address, another one takes over.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

# The timeline shows the event "down" only by its hook.
cp -R "$root/tests/scenario/config/hooks" . && echo '#!/bin/sh' | install -D /dev/stdin hooks/down.d/alarm || exit 2
HOOKS=$PWD/hooks configure_database
simulate <<'END' || fail "the service does not get its address"
return scenario "takeover" { running {}, at(0, bring_up("server01", "db.service")),
    expect.serves("server01", { from = 10 }), ends(60) }
END
grep 'was added to the configuration' timeline || fail "the address counts as lost"
! grep 'stop db.service' timeline || fail "the service is restarted"

simulate <<'END' || fail "the service stays without its address"
return scenario "no address" { running {}, at(0, bring_up("server01", "db.service")),
    at(0, action_fails("address.add", { on = "server01" })), expect.serves("server02", { from = 120 }), ends(150) }
END

simulate <<'END' || fail "the service does not get a slow address"
return scenario "slow address" { running {}, at(0, bring_up("server01", "db.service")),
    at(0, action_slow("address.add", 8)), expect.serves("server01", { from = 20 }), ends(60) }
END
! grep 'hook.*down' timeline || fail "a report during the start counts the address as lost"

simulate <<'END' || fail "the address stays pending after its start has hung"
return scenario "hung address" { running {}, at(0, bring_up("server01", "db.service")),
    at(0, action_slow("address.add", 1000, { on = "server01" })), expect.serves("server02", { from = 400 }), ends(450) }
END
