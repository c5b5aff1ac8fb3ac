#!/bin/bash
# Runs misbehaving hooks under a real batond: the service must still move, later hooks must still run, and no hook
# process may be left behind.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0

pass() {
    passed=$((passed + 1))
}

# hook EVENT NAME LINE…: installs a hook. Its processes can be identified by HOSTILE in their environment.
hook() {
    local event=$1 name=$2
    shift 2
    mkdir -p "$work/hooks/$event.d"
    # shellcheck disable=SC2016  # for the hook
    printf '%s\n' '#!/bin/sh' '[ -n "$HOSTILE" ] || HOSTILE='"$work"' exec "$0"' "cd $work" "$@" >"$work/hooks/$event.d/$name"
    chmod 755 "$work/hooks/$event.d/$name"
}

left() { # prints the number of hook processes
    grep -lzxF "HOSTILE=$work" /proc/[0-9]*/environ 2>/dev/null | wc -l
}
none_left() { [ "$(left)" = 0 ]; }
is_there() { [ -e "$work/$1" ]; }
logged() { grep -qF -- "$1" "$work/daemon.log"; }

fresh() { # DEADLINE
    stop_daemon
    fresh_nodes
    rm -rf "$work/state" "$work/hooks"
    mkdir "$work/hooks"
    sed -i "s,<hooks ,<hooks deadline=\"$1\" ," "$work/baton.xml"
}

begin() {
    start_daemon daemon.log
    wait_for owner_is server01 || fail "server01 is not adopted"
}

# ---- A hanging hook does not delay the move, and does not outlive a killed daemon -------------

fresh 10m
hook failover 10-hangs "trap '' TERM HUP" 'setsid -f sleep 600' 'sleep 600 &' 'touch hangs' 'kill -STOP 0'
begin
rm "$work/nodes/server01.ok"
wait_for is_there hangs || fail "the hook is not run"
wait_for owner_is server02 || fail "the service does not move while a hook hangs"
[ "$(left)" -ge 3 ] || fail "the hook has ended too early"
pass
stop_daemon
wait_for none_left || fail "$(left) processes of a hook are left after the end of the daemon"
pass

# ---- Many misbehaving hooks for one event -------------------------------------------------------

fresh 2s
hook failover 10-hangs "trap '' TERM HUP INT" 'while :; do sleep 600; done'
hook failover 11-floods 'yes >&2 & exec yes'
hook failover 12-forks 'for i in $(seq 50); do sleep 600 & done'
hook failover 13-detaches 'for i in $(seq 10); do setsid -f sh -c "sleep 600 & sleep 600"; done'
hook failover 14-crashes 'kill -SEGV $$'
hook failover 15-is-deaf 'exec <&- >&- 2>&-; exec sleep 600'
hook failover 16-stops 'kill -STOP 0'
hook failover 17-no-program 'touch never' && chmod 644 "$work/hooks/failover.d/17-no-program"
hook failover 18-no-shell && echo '#!/no/such/shell' >"$work/hooks/failover.d/18-no-shell"
hook failover 19-open 'touch never' && chmod 777 "$work/hooks/failover.d/19-open"
ln -s /no/such/program "$work/hooks/failover.d/20-nowhere"
hook failover 90-good 'touch failover.told'
hook completed 10-good 'touch completed.told'
begin
rm "$work/nodes/server01.ok"
wait_for owner_is server02 || fail "the service does not move beside such hooks"
wait_for is_there failover.told || fail "the last hook of the event is not run"
wait_for is_there completed.told || fail "the hooks of the next event are not run"
! is_there never || fail "a world-writable or non-executable hook was run"
wait_for none_left || fail "$(left) processes of hooks are left"
pass
for words in '10-hangs: timed out after' '11-floods: timed out after' '14-crashes: killed by signal 11' \
    '15-is-deaf: timed out after' '16-stops: timed out after' '18-no-shell: can'"'"'t be run: its interpreter' \
    'can be written by everybody (mode 0777): chmod go-w ' '20-nowhere: refused: the link'"'"'s target is missing'; do
    logged "$words" || fail "the log does not say: $words"
done
pass

# `baton hooks` reports the same problems, and lists custom events that a policy may run.
mkdir "$work/hooks/flush-cache.d"
! run_baton hooks --config "$work/baton.xml" >"$work/table" || fail "baton hooks finds nothing wrong"
for words in '18-no-shell: its interpreter /no/such/shell is missing' '19-open: ' '20-nowhere: ' \
    'flush-cache' 'custom event, if a policy runs it'; do
    grep -qF -- "$words" "$work/table" || fail "baton hooks does not say: $words: $(cat "$work/table")"
done
pass

# ---- Hooks that approve a move -----------------------------------------------------------------

hook before-move 10-hangs "trap '' TERM" 'while :; do sleep 600; done'
touch "$work/nodes/server01.ok"
wait_for eval 'run_baton status --json | jq -e ".groups[0].nodes[] | select(.name == \"server01\") | .state == \"Standby\"" >/dev/null' ||
    fail "server01 does not become a standby again"
! run_baton failover files --wait || fail "a planned move is made though its hook hangs"
owner_is server02 || fail "a refused move has changed the active node"
wait_for none_left || fail "$(left) processes of a before-move hook are left"
hook before-move 10-hangs 'setsid -f sleep 600' 'exit 0'
run_baton failover files --wait || fail "a planned move is refused though its hook approves"
wait_for owner_is server01 || fail "a planned move has not moved the service"
wait_for none_left || fail "$(left) processes of an approving hook are left"
pass

# ---- baton hooks test --------------------------------------------------------------------------

try_event() { # ARGUMENT…: the JSON of baton hooks test
    run_baton hooks test --config "$work/baton.xml" --json "$@" >"$work/try.json"
}
try_is() { jq -e "$1" "$work/try.json" >/dev/null || fail "baton hooks test: not so: $1: $(cat "$work/try.json")"; }

# If batond is not root, hooks run as batond's user.
fresh 30s
as_nobody=(setpriv --reuid=nobody --regid=nogroup --clear-groups)
if [ "$(id -u)" = 0 ] && "${as_nobody[@]}" test -x "$build/core/programs/batond/batond" -a -r "$here/files.lua"; then
    mkdir "$work/state"
    chown -R nobody "$work/nodes" "$work/state"
    rm -f "$work/control.sock" # left by the previous daemon, and owned by root
    chmod 1777 "$work"
else
    as_nobody=()
fi
start_daemon daemon.log "${as_nobody[@]}"
wait_for owner_is server01 || fail "server01 is not adopted"
run_baton failover files --wait || fail "no planned move"
hook blocked 10-good 'id -un; echo "$BATON_ACTIVE_NODE $BATON_TEST"'
try_event blocked || fail "baton hooks test fails for a hook that succeeds"
try_is '.ok and .hooks[0].code == 0 and .active_node == "server02"'
try_is ".hooks[0].out == \"$(stat -c %U "/proc/$daemon")\\nserver02 yes\\n\""
hook blocked 20-bad 'echo "no route" >&2; exit 75'
! try_event blocked || fail "baton hooks test passes for a hook that fails"
try_is '(.ok | not) and .hooks[1].code == 75 and .hooks[1].err == "no route\n"'
hook fence 10-fence 'touch nodes/fenced'
! try_event fence server01 || fail "a fence is run by a test"
! is_there nodes/fenced || fail "a test has fenced"
try_is '.error.code == "refused"'
try_event fence server01 --really || fail "baton hooks test --really fails for a fence hook"
is_there nodes/fenced || fail "baton hooks test --really does not run the fence hook"
! try_event paused || fail "baton hooks test passes for an event without a hook"
pass

# ---- is_end_event, used by the bundled hooks, detects the end of an incident -------------------

# shellcheck disable=SC2016  # for the hook
over='. "'$here'/../../../hooks/lib/common.sh"; is_end_event && touch "$BATON_EVENT.over"'
hook unexpected-instance 10-over "$over"
hook remediation 10-over "$over"
touch "$work/nodes/server01.up"
wait_for is_there unexpected-instance.over || fail "is_end_event misses the stop of an unexpected instance"
# A service that fails this soon after its start would be moved, so put the other node into maintenance.
run_baton maintenance files server01 --reason test >/dev/null || fail "no maintenance"
rm "$work/nodes/server02.up"
wait_for is_there remediation.over || fail "is_end_event misses the end of a remediation"
pass

# ---- The readiness checks test start hooks, but only those that support it --------------------

fresh 60s
sed 's/name = "service",/& start_hook = "address",/' "$here/files.lua" >"$work/hooked.lua"
chmod go-w "$work/hooked.lua"
sed -i "s,$here/files.lua,$work/hooked.lua," "$work/baton.xml"
hook address 10-old 'touch nodes/moved'
hook address 20-cloud '# baton: supports BATON_TEST' '[ "$BATON_TEST" = yes ] || touch nodes/moved' \
    '! grep -x "$BATON_ACTIVE_NODE" unknown 2>/dev/null'
chmod 1777 "$work/nodes"
preflight_has() { # JQ_CONDITION, about the standby's check
    run_baton preflight --config "$work/baton.xml" --json |
        jq -e '.groups[0].checks[] | select(.name == "start-hooks" and .node == "server02") | '"$1" >/dev/null
}
begin
preflight_has '.skipped and (.detail | test("10-old"))' || fail "a hook that can't be tested counts as checked"
for node in server01 server02; do
    echo $node >"$work/unknown"
    preflight_has '.outcome == "fail" and .detail == "20-cloud: exit 1: '$node'"' || fail "preflight passes $node"
done
! run_baton failover files --wait || fail "a planned move is not refused"
grep -q "20-cloud" "$work/refused" || fail "the refusal does not name the hook: $(cat "$work/refused")"
! is_there nodes/moved || fail "a hook has acted in a test"
rm "$work/unknown" "$work/hooks/address.d/10-old"
preflight_has '.outcome == "ok" and (.skipped | not)' || fail "preflight fails a hook that passes its test"
pass
echo "$passed passed, 0 failed"
