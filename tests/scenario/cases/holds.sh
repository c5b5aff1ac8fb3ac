#!/bin/bash
# The judgement holds: each has a name in default.lua, ends by itself while clients are down, and can be dropped or
# replaced. tests/unit/engine/group/test_holds.c crosses the engine's holds with each kind of move.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

RESOURCES='<unit name="shop.service" port="80" page="/health"/>'
use() { echo "return policy { $1 }" | configure - && sed -i 's,<gateway ,<share path="/srv/shop"/>&,' baton.xml; }
plays() { echo "return scenario 'holds' { $1 }" | simulate >output || fail "$(cat policy.lua output)"; }
shows() { grep -qE -- "$1" timeline || fail "no '$1' in: $(tail -n 30 timeline)"; }

"$baton" fsm --holds --json | jq -r '.rows[] | select(.class == "judgement").name' | sort >judgements
sed -n '/^    holds = {/,/^    }/s/^ *\([a-z_]*\) *= [^{].*/\1/p' "$root/policies/default.lua" | sort | diff judgements - ||
    fail "default.lua must name each judgement hold"

for name in $("$baton" fsm --holds --json | jq -r '.rows[] | select(.class != "judgement").name'); do
    use "holds = { $name = false }"
    says "policy.lua:1: holds: $name is a (safety|rule) hold, which no policy can change" simulate baton.xml crash server01
done
use 'holds = { common = false }'
says "there is no hold 'common'; there are: common_fault" simulate baton.xml crash server01
use 'holds = { common_fault = "soon" }'
says "policy.lua:1: .*common_fault" simulate baton.xml crash server01
use 'holds = { open_sessions = "1m" }'
says "policy.lua:1: holds: open_sessions stands only while clients are served" simulate baton.xml crash server01

# The service fails on both servers, and server01 is then repaired in silence.
common='at(60, break_service "server01", break_service "server02"), at(500, recover_service "server01")'
use ''
plays "$common, expect.moves { exactly = 1 }, ends(800)"
shows "DOWN, because the hold common_fault keeps back a failover to server01 for at most 4. min"
plays "$common, expect.serves('server01', { at = '1h' }), expect.never 'a broken promise', ends '1h'"
shows "the hold common_fault has ended, because clients are still down"
use 'holds = { common_fault = "5m" }'
plays "$common, expect.owner('server02', { at = 900 }), expect.serves('server01', { at = 1400 }), ends(1400)"
use 'holds = { common_fault = service_down_for(1000) }'
plays "$common, expect.owner('server02', { at = 1000 }), expect.serves('server01', { at = 1400 }), ends(1400)"
use 'holds = { common_fault = function() error "a mistake" end }'
echo "return scenario 'an error' { $common, expect.serves('server01', { at = '1h' }), ends '1h' }" | simulate >output
shows "FAILED +no policy error: .*a guard in .holds.*a mistake"
shows "ok +server01 to serve"
use 'holds = { common_fault = false }'
plays "$common, expect.serves('server01', { at = 800 }), expect.never 'a broken promise', ends(800)"

# A short outage does not end a hold of a service that works again. A fault on the clients' path does.
use 'holds = { cut_off = "3m", client_path = "3m" }'
plays 'at(1, cut("controller", "gateway")), at(60, fail_probe("server01", "disk")), at(120, restart_service("server01", 20)),
    expect.moves { exactly = 0 }, ends(500)'
plays "at(60, steal_address()), expect.logged('failover begins', { from = 240, to = 330 }), ends(330)"

# holds NAME FAULTS SIGN: the hold keeps that sign of a repair or move out of the timeline, until a policy drops it.
holds() {
    use ''
    plays "$2, expect.not_logged('$3', { from = 60 }), ends(240)"
    shows "hold $1"
    use "holds = { $1 = false }"
    plays "$2, expect.logged('$3', { from = 60 }), ends(240)"
}
holds open_sessions 'at(60, overload())' "restart in place"
holds client_path 'at(60, steal_address())' "failover begins"
holds cut_off 'at(60, cut("controller", "gateway"), cut("controller", "server01"), crash "server01")' "not confirmed stopped"
holds shared_outage 'at(30, fill_share()), at(60, break_service "server01")' "restart in place"

use 'holds = { few_sessions = false }'
plays 'at(30, forked_sessions()), at(60, hang_service "server01"), expect.logged("restart in place", { by = 98 }), ends(100)'

# With a hot standby, the address moves although the standby's service fails too.
hot='at(60, break_service("server01", "postfix"), break_service("server02", "postfix"))'
RESOURCES=''
use 'extends = "postfix-floating-ip"'
plays "$hot, expect.moves { exactly = 0 }, ends(300)"
shows "DOWN, because the hold common_fault"
echo 'return policy { extends = "postfix-floating-ip", holds = { common_fault = false } }' >policy.lua
plays "$hot, expect.logged 'failover begins', ends(300)"

# A hold that has stood behind another one does not begin its own time when that one ends.
echo 'return policy { extends = "postfix-floating-ip", holds = { common_fault = "5m", outside_cause = "5m" } }' >policy.lua
plays "at(60, lose_tables 'server01', lose_tables 'server02'), expect.logged('failover begins', { from = 360, to = 450 }), ends(450)"
