#!/bin/bash
# An upgrade touches no service and forgets nothing: journals that earlier versions wrote (journals/) are taken up
# as they are, and so are a configuration and a policy of such a version. Needs no root and no network.
#
#   upgrade.sh BUILD_DIRECTORY
set -u

build=$(cd "$1" && pwd) || exit 2
passed=0 failed=0
# shellcheck source=tests/able
. "$(dirname "$0")/../able" sqlite3
# shellcheck source=tests/live/files-lab
. "$(dirname "$0")/files-lab"

check() { # WHAT COMMAND…
    local what=$1
    shift
    if "$@"; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf 'FAILED: %s: %s\n' "$journal" "$what"
        ask status
        ask history --limit 20
    fi
}

# upgrade JOURNAL SERVING [PARAMETER]: that server serves, and the daemon that wrote the journal has just ended.
upgrade() {
    journal=$1
    fresh_nodes
    rm -rf "$work/state" "$work/nodes/server01.up"
    [ -z "$2" ] || touch "$work/nodes/$2.up"
    [ -z "${3:-}" ] || sed -i "s|<set name=\"every\"|<set name=\"$3\" value=\"true\"/>&|" "$work/baton.xml"
    mkdir -m 700 "$work/state"
    sqlite3 "$work/state/journal.db" >/dev/null <<SQL
.read $here/journals/$journal.sql
UPDATE record SET wall_ms = wall_ms - (SELECT max(wall_ms) FROM record) + 1000 * unixepoch() - 1000;
SQL
    if [ "$journal" = hold ]; then
        touch "$work/nodes/server01.dark"
        rm "$work/nodes/server01.ok"
    fi
    records=$(records)
    start_daemon "$journal.log"
    wait_for 20 [ -S "$work/control.sock" ] || fail "batond does not run"
}

records() { # that the earlier version wrote, as one number
    sqlite3 "$work/state/journal.db" 'SELECT id, wall_ms, grp, seq, kind, epoch, plan, plan_kind, node, step, name, from_, to_, text FROM record WHERE seq <= 30 ORDER BY id LIMIT 10' | cksum
}

has() { # JQ-EXPRESSION, of the group
    ask status --json | jq -e ".groups[0] | $1" >/dev/null
}

no_step() {
    ! ask history --json | jq -e "(if type == \"array\" then . else .rows end) | map(select(.kind == \"step-begin\" and .wall_ms > $began_ms)) | length > 0" >/dev/null
}

began_ms=$(date +%s%3N)
upgrade holder server02
check "server02 is Active, with the epoch that it had" wait_for 10 has '.holder == "server02" and .epoch == 2 and .nodes[1].state == "Active"'
check "nothing is started or stopped" no_step
check "its records are kept" [ "$records" = "$(records)" ]
stop_daemon

began_ms=$(date +%s%3N)
upgrade pause server01
check "it is still paused, and says why" wait_for 5 has '.paused and (.paused_why | test("patch day"))'
rm "$work/nodes/server01.up" # by hand
sleep 1.5
check "nothing is started in the pause" no_step
stop_daemon

began_ms=$(date +%s%3N)
upgrade hold server01 dark
check "it is on hold again, and nobody is started beside server01" wait_for 20 held_by unconfirmed
check "only server01 serves" [ "$(serving)" = 1 ]
touch "$work/nodes/server01.ok"
rm "$work/nodes/server01.dark"
check "the hold ends when server01 is seen" wait_for 20 holder_is server01
stop_daemon

upgrade half-a-move ""
rm "$work/nodes/server01.ok"
check "the move goes on where it was" wait_for 20 holder_is server02
check "with the baton that was granted" has '.epoch == 2'
stop_daemon

# The example of that version, with a limit on moves; first with the policy of today, then with a copy of its own.
old() { git -C "$here/../.." show "8bf4dda:$1"; }
plays() { "$build/tools/baton/baton" simulate "$work/old.xml" "$here/../scenario/primary-dies-at-lunch.lua" --lua "$work/lua" &>"$work/old.log"; }
if old core/config/example.xml >"$work/old.xml" 2>/dev/null; then
    journal="an old configuration"
    sed -i 's|<set name="every"|<set name="max_moves" value="2"/>&|; s|file="postfix-floating-ip.lua"|file="own.lua"|' "$work/old.xml"
    install -m 644 "$here/../../policies/postfix-floating-ip.lua" "$work/own.lua"
    check "it fails over" plays
    "$build/tools/baton/baton" policy check "$work/own.lua" --config "$work/old.xml" --lua "$work/lua" &>"$work/old.log"
    check "max_moves gets a warning" grep -q 'warning: max_moves' "$work/old.log"
    old policies/postfix-floating-ip.lua >"$work/own.lua"
    check "it fails over with an old policy" plays
fi

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
