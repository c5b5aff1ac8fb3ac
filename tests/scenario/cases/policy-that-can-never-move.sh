#!/bin/bash
# policy check must fail for a policy that can never move the service, and say why.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

# configure_with STATEMENT: a good policy, changed by this line of Lua.
configure_with() {
    configure - <<END
local sql = require("systemd").unit { "postgresql.service", port = 5432 }
$1
return policy { resources = { sql } }
END
}

# is_refused STATEMENT WORDS
is_refused() {
    configure_with "$1"
    ! check_policy >output 2>&1 || fail "policy check accepts a policy with: $1"
    grep -F "$2" output || fail "$1: policy check does not say '$2': $(cat output)"
}

configure_with ''
check_policy || exit 2

# The longest possible move may last more than a day.
RESOURCES="<unit name='db.service' port='5432' start-timeout='12h'/>" configure default.lua
check_policy || fail "policy check refuses a long start timeout"

is_refused 'sql.stop = function() end sql.kill = sql.stop' 'can never move'
is_refused 'sql.start = function() end' 'can never move'
is_refused 'sql.status = function() return nil, "no idea" end' 'can never move'
is_refused 'sql.start = function() return nil, "unreachable" end' 'can never move'

# The simulator may not know what a policy's own code needs, so the move counts although the node stays Degraded.
configure_with 'if true then return policy { resources = { sql }, health = function() return false, "never" end } end'
check_policy >output 2>&1
! grep -F 'can never move' output || fail "policy check overlooks a move that was made"

# The repair of the requirement would mount the disk on the standby too.
is_refused 'if true then return policy { resources = { require("systemd").unit "srv-my\\x2ddisk.mount" },
    requires = { share = probe.share { path = "/srv/my-disk/db" } } } end' 'mounts it on only one'
