#!/bin/bash
# A resource's before-start runs before each of its starts, and never beside a running instance.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
RESOURCES='<unit name="db.service" before-start="rm -f /srv/lock"/> <unit name="shop.service" port="80"/>'
configure default.lua

# expect_runs NODES ITEMS
expect_runs() {
    simulate >/dev/null <<<"return scenario 'it' { running { 'server01' }, $2, ends(150) }" || fail "$(tail -n 30 timeline)"
    nodes=$(grep 'rm -f /srv/lock' timeline | grep -o 'server0[12]' | uniq | xargs)
    [ "$nodes" = "$1" ] || fail "$2: the command has run on '$nodes', not on '$1'"
}

expect_runs server01 "at(60, crash_service('server01', 'db.service'))"
expect_runs server02 "at(60, failover {})"
expect_runs "" "at(60, crash_service('server01', 'shop.service'))"
expect_runs "" "at(60, hang 'server01')"
expect_runs "server02 server01" "at(50, fail_hook('before_start', 'no way')), at(60, failover {}),
    at(step('grant', { on = 'server01' }), pass_hook 'before_start'), expect.logged 'no way',
    expect.serves('server01', { from = 100, to = 150 })"
