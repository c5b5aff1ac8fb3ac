#!/bin/bash
# A full disk under the real daemon's journal stops no failover: it is written into room that was kept for it, and
# the log says so. Where there never was such room, the failover that would be due is not begun, the service is not
# touched, the reason is in status and log; when there is room again it goes on by itself and no record is missing.
#
# The state lies on a small tmpfs, which needs root.
#
#   full-disk.sh BUILD_DIRECTORY
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces jq sqlite3
# In a mount namespace of its own: nothing is left mounted, whatever happens.
[ -n "${BATON_FULL_DISK:-}" ] || BATON_FULL_DISK=1 exec unshare --mount --propagation private "$0" "$@"
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

fresh_nodes
mkdir -m 700 "$work/state"
mount -t tmpfs -o size=4m,mode=700 tmpfs "$work/state" || fail "no tmpfs"
mounted=$work/state
start_daemon reserve.log
wait_for 20 owner_is server01 || fail "server01 is not adopted, with room in reserve"
wait_for 20 test -s "$work/state/journal.db-reserve" || fail "no room is kept"
dd if=/dev/zero of="$work/state/ballast" bs=4k 2>/dev/null
rm -f "$work/nodes/server01.ok"
wait_for 20 owner_is server02 || fail "a full disk of the monitor stops a failover"
wait_for 20 grep -q 'event=journal .*its file system is nearly full, only moves are still recorded' "$work/reserve.log" || fail "nobody is told"
rm "$work/state/ballast"
wait_for 20 test -s "$work/state/journal.db-reserve" || fail "the room is not kept again"
kill "$daemon"
gone() { ! kill -0 "$daemon" 2>/dev/null; }
wait_for 20 gone || fail "the daemon does not end"
umount "$work/state"
echo "with room in reserve: it moves"

fresh_nodes
mount -t tmpfs -o size=1m,mode=700 tmpfs "$work/state" || fail "no tmpfs"
mounted=$work/state
start_daemon first.log
wait_for 20 owner_is server01 || fail "server01 is not adopted"

# The journal's log has room of its own, which is used again and again; it is taken away, too.
sqlite3 "$work/state/journal.db" 'PRAGMA wal_checkpoint(TRUNCATE)' >/dev/null || fail "the log keeps its room"
dd if=/dev/zero of="$work/state/ballast" bs=4k 2>/dev/null
rm -f "$work/nodes/server01.ok"
wait_for 20 held_by journal || fail "no hold for the journal"
sed -n 's/.*event=journal text="\(.*\)"/\1/p' "$work/first.log" | head -n 1
grep -q 'event=journal .*\(full\|No space\|no space\)' "$work/first.log" || fail "the log does not say why"
[ -e "$work/nodes/server01.up" ] || fail "the service was touched"
[ "$(serving)" = 1 ] || fail "not one node serves"
ask pause files --reason "somebody looks" --json | grep -q "in effect, but not in the journal yet" ||
    fail "not warned that a pause is not recorded"

rm "$work/state/ballast"
resumed() { ask resume files >/dev/null; }
wait_for 20 resumed || fail "no end of the pause when there is room"
wait_for 20 owner_is server02 || fail "it does not go on when there is room"
check_history
jq -e '(if type == "array" then . else .rows end)
    | any(.[]; .kind == "blocked" and .name == "journal")' "$work/history.json" >/dev/null ||
    fail "the hold is not in the history"
echo "1 passed, 0 failed"
