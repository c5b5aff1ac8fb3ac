#!/bin/bash
# A full journal disk prevents neither a start nor a failover: batond writes into reserved space and logs a warning.
# Without reserved space, batond does not begin the failover, leaves the service alone, and reports the reason in status
# and log. When space is available again, batond continues by itself and no record is missing.
#
# The state directory is a small tmpfs, which needs root.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces jq sqlite3
# A private mount namespace ensures that nothing stays mounted, however the test ends.
[ -n "${BATON_FULL_DISK:-}" ] || BATON_FULL_DISK=1 exec unshare --mount --propagation private "$0" "$@"
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

# SQLite reuses the space of its WAL file, so truncate that file too.
fill_disk() {
    sqlite3 "$work/state/journal.db" 'PRAGMA wal_checkpoint(TRUNCATE)' >/dev/null || fail "can't truncate the WAL file"
    dd if=/dev/zero of="$work/state/ballast" bs=4k 2>/dev/null
}

has_whole_reserve() { [ "$(stat -c %s "$work/state/journal.db-reserve" 2>/dev/null)" = $((2 << 20)) ]; }
take_free_space() { cat /dev/zero >>"$work/state/ballast" 2>/dev/null; }

fresh_nodes
mkdir -m 700 "$work/state"
mount -t tmpfs -o size=4m,mode=700 tmpfs "$work/state" || fail "no tmpfs"
mounted=$work/state
start_daemon reserve.log
wait_for owner_is server01 || fail "server01 is not adopted, with reserved space"
wait_for has_whole_reserve || fail "no space is reserved"
run_baton history --observations >/dev/null # writes the queued probe results
fill_disk
rm -f "$work/nodes/server01.ok"
wait_for owner_is server02 || fail "a full disk on the controller prevents a failover"
wait_for grep -q 'event=journal .*its file system is nearly full, only moves are still recorded' "$work/reserve.log" || fail "no warning is logged"
rm "$work/state/ballast"
wait_for has_whole_reserve || fail "the space is not reserved again"
kill "$daemon"
gone() { ! kill -0 "$daemon" 2>/dev/null; }
wait_for gone || fail "the daemon does not end"

fill_disk # SQLite needs space even to read, for its -shm file.
start_daemon restart.log
wait_for owner_is server02 || fail "batond does not start on a full disk"
touch "$work/nodes/server01.ok"
wait_for run_baton failover files --to server01 --wait >/dev/null || fail "no failover after a start on a full disk"
kill "$daemon"
wait_for gone || fail "the daemon does not end"

# What has filled the disk takes all that batond frees, before and after each start. The last has a broken file too.
for nodes in "server01 server02" "server02 server01"; do
    read -r old new <<<"$nodes"
    take_free_space
    [ "$new" = server02 ] || echo '<' >>"$work/baton.xml"
    touch "$work/nodes/$new.ok"
    start_daemon "$new.log"
    wait_for owner_is "$old" || fail "batond does not start again on a full disk"
    run_baton resume files >/dev/null || fail "the fault's earlier tries can't be reset"
    take_free_space
    rm "$work/nodes/$old.ok"
    wait_for owner_is "$new" || fail "no failover to $new after a further start on a full disk"
    kill "$daemon"
    wait_for gone || fail "the daemon does not end"
done
umount "$work/state"
echo "with reserved space the failover succeeds"

fresh_nodes
mount -t tmpfs -o size=1m,mode=700 tmpfs "$work/state" || fail "no tmpfs"
mounted=$work/state
start_daemon first.log
wait_for owner_is server01 || fail "server01 is not adopted"

fill_disk
rm -f "$work/nodes/server01.ok"
wait_for is_blocked_by journal || fail "the group is not blocked by the journal"
sed -n 's/.*event=journal text="\(.*\)"/\1/p' "$work/first.log" | head -n 1
grep -q 'event=journal .*\(full\|No space\|no space\)' "$work/first.log" || fail "the log does not say why"
[ -e "$work/nodes/server01.up" ] || fail "the service was touched"
[ "$(count_running)" = 1 ] || fail "not exactly one node runs the service"
run_baton pause files --reason "somebody looks" --json | grep -q "in effect, but not in the journal yet" ||
    fail "not warned that a pause is not recorded"

rm "$work/state/ballast"
resumed() { run_baton resume files >/dev/null; }
wait_for resumed || fail "the pause can't be ended after space was freed"
wait_for owner_is server02 || fail "the failover does not continue after space was freed"
check_history
jq -e '(if type == "array" then . else .rows end)
    | any(.[]; .kind == "blocked" and .name == "journal")' "$work/history.json" >/dev/null ||
    fail "the block is not in the history"
echo "1 passed, 0 failed"
