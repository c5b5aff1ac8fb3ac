#!/bin/bash
# A policy's planned move leaves a healthy node once, does no harm, and is not undone while its reason holds.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
RESOURCES='<unit name="shop.service" port="80"/>'
export TZ=UTC

reason='function(node) return node.reboot.failed end'
window='within_hours { from = "22:00", to = "22:20" }'

# use FIELDS [PROBE_OPTIONS [POLICY_KEYS]]
use() {
    configure - <<END
return policy {
    probes = { reboot = probe.exec { command = "test ! -e /run/reboot-required", every = 10, ${2-warn_only = true} } },
    transitions = { reboot = { from = "Active", to = "Standby", $1 } }, ${3:-}
}
END
}

# play TITLE ITEMS: server01 wants a reboot from 60 s on, and the window opens at 120 s.
play() {
    simulate >/dev/null <<<"return scenario '$1' { begins '2027-07-04 21:58', set { fence = 'hook', failback_after = 60 },
        at(60, fail_probe('server01', 'reboot')), $2 }" || fail "$1: $(tail -n 30 timeline)"
}

is_noticed() { check_policy 2>&1 | grep -q "$1" || fail "the check does not say: $1"; }

use "when = $reason, only_if = $window"
check_policy | grep -q ': good$' || fail "$(check_policy 2>&1)"
play "no failback after the window, or after a restart of batond" "at(1400, kill_daemon()), at(1410, start_daemon()),
    expect.active('server01', { from = 30, to = 119 }), expect.serves('server02', { from = 140, to = 1600 }),
    expect.logged 'planned by the policy, because reboot failed', expect.moves { exactly = 1 }"
play "both want a reboot" "at(105, fail_probe('server02', 'reboot')), ends(300), expect.moves { exactly = 0 }"
play "the standby is dead" "at(70, crash 'server02'), ends(300), expect.outage { at_most = 0 }"
play "the standby has just died" "at(119.9, crash 'server02'), ends(300), expect.outage { at_most = 0 }, expect.never 'a fence'"
play "the target of a failback dies during the vetoes" "at(150, pass_probe('server01', 'reboot')),
    at(step('before-move', { on = 'server01' }), crash 'server01'), ends(400), expect.outage { at_most = 0, from = 140 }"
play "a commanded move is not undone at once" "at(730, failback {}), expect.serves('server01', { from = 740, to = 900 })"
play "a pause" "at(70, pause {}), at(200, resume {}),
    expect.serves('server01', { from = 30, to = 200 }), expect.active('server02', { by = 260 })"
play "a failover to the server that was left" "at(200, crash 'server02'), expect.active('server01', { from = 200, by = 240 })"
play "a failed start is not repeated" "at(70, refuse_start 'server02'), expect.serves('server01', { from = 160, to = 900 })"
play "a veto" "at(70, veto()), at(700, no_veto()),
    expect.serves('server01', { from = 30, to = 700 }), expect.active('server02', { by = 1100 })"
tries=$(grep -c 'cancelled: vetoed' timeline)
[ "$tries" = 4 ] || fail "a veto of ten minutes has caused $tries tries"

use "when = $reason" "warn_only = true" "only_if = function(node) return node.name ~= 'server02' end"
play "a condition on all moves gets the target" "ends(200), expect.moves { exactly = 0 }"
use "when = function(node) return node.owns_group end"
play "a reason that follows the service: two moves, each with its failback" "ends(1500), expect.moves { exactly = 4 }"

use "when = $reason" "warn_only = true, on = 'active'"
is_noticed 'does not run on all nodes'
use "when = $reason" ""
is_noticed 'give the probe warn_only'
use "when = all($reason, $window)"
is_noticed 'a failback undoes the move'
use "when = function(node) return node.reboot.failed and $window(node, group) end"
is_noticed 'a failback undoes the move'
use "when = function(node) return node.name == 'server01' end"
is_noticed ': good$'
use "when = $window"
is_noticed 'can never happen'
use "when = function() return group.active_node.reboot.failed end"
is_noticed 'must judge the node'
