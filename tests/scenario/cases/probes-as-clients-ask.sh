#!/bin/bash
# A service is probed where it listens, and a 4xx on the page / only warns.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

play() { simulate <<<"return scenario 'it' { $1, expect.never 'a broken promise', ends '10m' }"; }
LEFT_ALONE='expect.never "a move", expect.not_logged "restart in place"'

for page in / https://shop.test/ http://shop.test; do
    RESOURCES="<unit name='shop.service' port='80' page='$page'/>" configure default.lua
    play "at(60, url_answers('http', '', { status = 404 })), expect.logged 'passes, but', $LEFT_ALONE" ||
        fail "a 404 on $page is more than a warning"
    play "at(60, url_answers('http', '', { status = 404 })), at(90, failover()), expect.active 'server02'" ||
        fail "a 404 on $page fails a start"
    play "at(60, break_service 'server01'), expect.logged 'restart in place'" || fail "a 500 on $page passes"
done

is_restarted() {
    simulate <<<"return scenario 'it' { at(60, url_answers('http', '', { status = 404 })), ends '5m',
        expect.logged 'restart in place' }"
}
RESOURCES='<unit name="shop.service" port="80" page="/health"/>' configure default.lua
is_restarted || fail "a 404 on a named page passes"
RESOURCES='<unit name="shop.service" port="80" page="/"/>'
configure - <<<'return policy { probes = { web_page = { path = "/health" } } }'
is_restarted || fail "a 404 on the page that a policy has named passes"

for listen in floating local; do
    RESOURCES="<unit name='shop.service' port='80' listen='$listen'/>" configure default.lua
    sed -i "s,<gateway,<fence kind='hook'/>&," baton.xml
    play "at(60, hang_service 'server01'), expect.logged 'restart in place'" || fail "$listen: a hang is not noticed"
    play "at(60, crash 'server01'), expect.serves 'server02'" || fail "$listen: no failover"

    RESOURCES='' configure default.lua
    sed -i "s,<gateway,<require unit='haproxy.service' port='80' listen='$listen'/><fence kind='hook'/>&," baton.xml
    play "expect.standby 'server02', $LEFT_ALONE" || fail "$listen: the standby of a proxy is unhealthy"
    play "at(60, hang_service('server01', 'haproxy.service')), expect.logged 'restart in place'" ||
        fail "$listen: a hung proxy is not noticed"
    play "at(60, failover()), expect.active 'server02', expect.not_logged 'restart in place'" ||
        fail "$listen: a move restarts the proxy"
    play "at(60, crash 'server01'), expect.serves 'server02'" || fail "$listen: no failover of the proxy"
    play "at(60, crash_service('server02', 'haproxy.service')), expect.logged 'restart in place'" ||
        fail "$listen: a stopped proxy on the standby is not noticed"
    play "at(60, bring_down('server01', 'address')), expect.serves 'server01', $LEFT_ALONE" ||
        fail "$listen: a lost address is not simply restored"
    play "at(60, steal_address()), at(200, release_address()), expect.serves 'server01', $LEFT_ALONE" ||
        fail "$listen: an address conflict restarts or moves the proxy"
    play "at(60, stop()), at(200, start()), expect.serves 'server01', expect.not_logged 'restart in place'" ||
        fail "$listen: a stop of the group restarts the proxy"
    check_policy || fail "$listen: the check fails"
done

RESOURCES='' configure default.lua
sed -i "s,<gateway,<require unit='haproxy.service' port='80'/>&," baton.xml
play "at(60, hang_service('server01', 'haproxy.service')), at(60, slow_stop('server01', 90)),
    expect.outage { at_most = 50 }, expect.never 'a move'" || fail "a hung proxy that ignores its stop is not killed"

# The policy that `baton new` writes is as strict as its base.
SETTINGS='<set name="failbak" value="false"/>'
configure - <<<$'return policy {\n    extends = "default", -- a comment\n}'
check_policy && fail "a misspelt setting is accepted"
exit 0
