#!/bin/bash
# Tests the privileges of a real batond and of the programs that it starts. batond drops root and keeps two network
# capabilities; hooks and policy programs record their own privileges for the test to check.
set -u

build=$(cd "$1" && pwd) || exit 2
skip() { echo "skipped: $*" && exit 77; }
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root jq
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
chmod 1777 "$work" # like /tmp, so that any user can create sockets
setpriv --reuid=nobody --regid=nogroup --clear-groups test -x "$work" -a -x "$build/core/programs/batond/batond" ||
    skip "nobody can't get to the build folder or the temporary one"
passed=0

pass() { passed=$((passed + 1)); }
is_there() { [ -s "$work/nodes/$1" ]; }
field() { sed -n "s/^$2:[[:space:]]*//p" "$1"; } # FILE NAME: a field of /proc/PID/status
is() {                                            # SUBJECT FILE NAME VALUE
    [ "$(field "$2" "$3")" = "$4" ] || fail "$1 has $3 $(field "$2" "$3"), not $4"
}

# A program that records its privileges, environment and descriptors in files with the prefix $1.
cat >"$work/tell" <<'END'
#!/bin/sh
to=$1
cat /proc/self/status >"$to.status"
tr '\0' '\n' </proc/$$/environ >"$to.environment"
find /proc/self/fd -type l -printf '%f %l\n' >"$to.descriptors"
strace -o /dev/null true 2>"$to.strace"
unshare -U true 2>"$to.unshare"
cat "${0%/*}/only-daemon" >"$to.read" 2>&1
mv "$to.status" "$to.told"
END
chmod 755 "$work/tell"

# fresh ELEMENT HOOKS_ATTRIBUTE: configures a hook and a policy start that both record their privileges.
fresh() {
    stop_daemon
    fresh_nodes
    rm -rf "$work/state"
    mkdir -p "$work/hooks/paused.d"
    printf '#!/bin/sh\nexec %s/tell %s/nodes/hook\n' "$work" "$work" >"$work/hooks/paused.d/10-tell"
    chmod 755 "$work/hooks/paused.d/10-tell"
    sed "s,{ \"touch\"\, path(node\, \"up\") },{ \"sh\"\, \"-c\"\, '$work/tell $work/nodes/policy; touch \"\$0\"'\, path(node\, \"up\") }," \
        "$here/files.lua" >"$work/policy.lua"
    sed -i "s,$here/files.lua,$work/policy.lua,; s,<state,$1&,; s,<hooks,& $2," "$work/baton.xml"
    chmod 644 "$work/policy.lua" "$work/baton.xml"
    chmod -R a+rX "$work/lua"
    chown -R nobody "$work/nodes"
    chmod 777 "$work/nodes"
}

# Starts batond with a secret in its environment and an open file, then triggers the hook and the policy's start.
collect_reports() {
    start_daemon daemon.log env PLANTED=in-the-environment BATON_LEAK=x bash -c 'exec 77</etc/passwd; exec "$@"' sh
    wait_for owner_is server01 || fail "server01 is not adopted"
    cat "/proc/$daemon/status" >"$work/daemon.status"
    run_baton pause files --reason test >/dev/null && wait_for is_there hook.told || fail "the hook has written no report"
    run_baton resume files --reason test >/dev/null && run_baton failover files --wait >/dev/null || fail "no planned move"
    wait_for owner_is server02 || fail "the service has not moved"
    is_there policy.told || fail "the policy's program has written no report"
}

is_clean() { # PROGRAM: has only three descriptors, and none of batond's environment
    local extra
    extra=$(grep -vE '^[012] | /proc/[0-9]+(/fd)?$| /$' "$work/nodes/$1.descriptors") # except find's own
    [ -z "$extra" ] || fail "$1 has descriptors of batond: $extra"
    extra=$(grep -vE '^(PATH|HOME|LANG|TZ|USER|PWD|BATON_[A-Z_]+)=' "$work/nodes/$1.environment")
    [ -z "$extra" ] && not grep -qE 'PLANTED=|BATON_LEAK=' "$work/nodes/$1.environment" ||
        fail "$1 has more in its environment than it needs: $extra"
}

is_powerless() { # WHO [USER]
    local set uid
    uid=$(id -u "${2:-nobody}")
    for set in CapInh CapPrm CapEff CapAmb; do
        is "$1" "$work/nodes/$1.told" $set 0000000000000000
    done
    is "$1" "$work/nodes/$1.told" Uid "$(printf '%s\t%s\t%s\t%s' "$uid" "$uid" "$uid" "$uid")"
    is "$1" "$work/nodes/$1.told" Seccomp 2
}

status_has() { run_baton status --details | grep -qF "$1"; } # TEXT
no_runner() { ! pgrep -u www-data -x baton-runner >/dev/null; }

is_denied() { # PROGRAM CALL: the call must fail in the program if it works in this shell
    if [ "$2" = strace ]; then
        strace -o /dev/null true 2>/dev/null || return 0
    else
        setpriv --reuid=nobody --regid=nogroup --clear-groups unshare -U true 2>/dev/null || return 0
    fi
    grep -q "not permitted" "$work/nodes/$1.$2" || fail "$1 can $2: $(cat "$work/nodes/$1.$2")"
}

# ---- batond drops root -------------------------------------------------------------------------

fresh '<daemon user="nobody"/>' ''
collect_reports
uid=$(id -u nobody)
is batond "$work/daemon.status" Uid "$(printf '%s\t%s\t%s\t%s' "$uid" "$uid" "$uid" "$uid")"
is batond "$work/daemon.status" Groups "$(id -G nobody) "
network=$(printf '%016x' $((0x$(field /proc/self/status CapPrm) & 0x2000)))
for set in CapPrm CapEff CapBnd; do is batond "$work/daemon.status" $set "$network"; done
for set in CapInh CapAmb; do is batond "$work/daemon.status" $set 0000000000000000; done
is batond "$work/daemon.status" NoNewPrivs 1
is batond "$work/daemon.status" Seccomp 2
[ "$(stat -c %U "/proc/$daemon/environ")" = root ] || fail "its memory can be read by its user, or dumped"
grep -qE 'Max core file size +0 ' "/proc/$daemon/limits" || fail "it may leave a core dump"
grep -qF 'runs as nobody' "$work/daemon.log" || fail "the log does not name batond's user"
[ "$(stat -c %U "$work/state/journal.db")" = nobody ] || fail "the journal is not its own"
pass
for who in hook policy; do
    is_powerless $who
    is_clean $who
    is_denied $who strace
    is_denied $who unshare
done
pass
run_baton reload || fail "no reload as another user: $(run_baton reload 2>&1)"
pass

# ---- Hooks and policy programs run as a third user, and can't read the daemon's files ------------

printf 'settings' >"$work/only-daemon"
chown nobody "$work/only-daemon" && chmod 600 "$work/only-daemon"
fresh '<daemon user="nobody"/>' 'user="www-data"'
export BATON_RUNNER=$build/core/programs/runner/baton-runner
collect_reports
for who in hook policy; do
    is_powerless $who www-data
    is_clean $who
    is_denied $who strace
    is_denied $who unshare
    grep -qF "Permission denied" "$work/nodes/$who.read" || fail "$who can read the daemon's file"
done
pass
runner=$(pgrep -o -u www-data -x baton-runner) || fail "there is no runner"
run_baton reload || fail "no reload with a runner: $(run_baton reload 2>&1)"
sed -i 's,user="www-data",user="games",' "$work/baton.xml"
! run_baton reload && grep -qF "<hooks user> has changed; this requires a restart" "$work/daemon.log" ||
    fail "changing the hooks' user does not ask for a restart"
kill -9 "$runner"
wait_for status_has "restart batond" || fail "it is not said what to do without the runner: $(run_baton status)"
pass
stop_daemon
wait_for no_runner || fail "the runner has outlived batond"
pass

# ---- batond stays root, but its hooks do not -----------------------------------------------------

fresh '' 'user="nobody"'
collect_reports
is batond "$work/daemon.status" Seccomp 2
is batond "$work/daemon.status" NoNewPrivs 0
grep -qF 'runs as root (user 0) with all rights of root' "$work/daemon.log" || fail "the log does not say that it is root"
is_powerless hook
is_clean hook
is_clean policy
is_denied hook strace
is_denied policy strace
pass

# ---- A state directory that batond can't write --------------------------------------------------

fresh '<daemon user="nobody"/>' ''
mkdir "$work/state" && touch "$work/state/journal.db"
start_daemon daemon.log
wait_for gone || fail "it runs on a state directory that it can't write"
grep -qF "chown -R nobody: $work/state" "$work/daemon.log" || fail "it does not say what to do about its state directory"
pass
echo "$passed passed, 0 failed"
