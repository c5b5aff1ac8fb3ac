#!/bin/bash
# A probe's constructor gives it a role, and its name decides nothing.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
RESOURCES='<unit name="nginx.service" port="80"/>'

# count_starts PROBES NAME: prints the starts on server01 and on server02 while the probe NAME fails on server01.
count_starts() {
    configure - <<<"return policy { probes = { $1 } }"
    echo "return scenario 'fails' { set { fence = 'hook' },
        at(60, fail_probe('server01', '$2')), ends(200) }" >scenario.lua
    "$baton" simulate baton.xml scenario.lua >timeline || exit 2
    echo "$(grep -c 'server01 .*systemctl start' timeline) $(grep -c 'server02 .*systemctl start' timeline)"
}

for name in shop gateway uplink alive clients disk ssh winrm announced neighbour address2 share clock watcher; do
    starts=$(count_starts "$name = probe.http { path = '/health', on = 'active' }" $name)
    [ "$starts" = "1 1" ] || fail "an own probe named $name causes the starts '$starts', not a restart and a move"
done

for pair in gateway:gateway uplink:uplink alive:heartbeat clients:clients disk:disk ssh:login announced:announce; do
    name=${pair%:*}
    constructor=probe.${pair#*:}
    usual=$(count_starts "$name = $constructor { every = 2 }" "$name")
    renamed=$(count_starts "$name = false, other = $constructor { every = 2 }" other)
    [ -n "$usual" ] || exit 2
    [ "$renamed" = "$usual" ] || fail "$constructor causes the starts '$usual', but '$renamed' under another name"
done
