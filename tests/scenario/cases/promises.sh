#!/bin/bash
# The checks of the promises do not object to what a policy asks for or forbids.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

RESOURCES='<unit name="shop.service" port="80" page="/health"/>'

keeps_promises() { # EVENTS
    simulate <<<"return scenario 'it' { $1, expect.never 'a broken promise', ends '10m' }"
}

configure - <<<'return policy { health = function() return true end }'
keeps_promises 'at(60, hang_service "server01")' || fail "a health function may overrule a probe"

configure - <<<'return policy { health = function(node) return node.name == "server02" or now() < 60 end }'
keeps_promises 'expect.serves "server02"' || fail "a health function may reject a node that works"

configure - <<<'return policy { remediation = { restart = { when = function() return now() > 60 end } } }'
keeps_promises 'expect.logged "restart in place"' || fail "a policy may restart a service that works"

configure - <<<'return policy { remediation = { restart = { only_if = function() return false end } } }'
keeps_promises 'at(30, crash "server02"), at(60, hang_service "server01")' || fail "a policy may forbid a restart"

configure - <<<'return policy { only_if = function() return false end, remediation = { restart = false } }'
keeps_promises 'at(60, hang_service "server01")' || fail "a policy may forbid a move"

configure - <<<'return policy {}'
keeps_promises 'set { fail_after = 400, restarts = 0 }, at(60, hang_service "server01")' ||
    fail "a policy may delay a move"
