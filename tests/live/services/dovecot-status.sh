#!/bin/bash
# Tests Dovecot's status script: without root, it must not report a running Dovecot as stopped. A copy of sleep named
# dovecot stands in for the server.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-status.XXXXXX") || exit 2
master=
trap '[ -z "$master" ] || kill "$master" 2>/dev/null; rm -rf "$work"' EXIT
passed=0 failed=0
chmod 755 "$work"
mkdir "$work/bin" "$work/run"
cp "$(command -v sleep)" "$work/bin/dovecot"
printf '#!/bin/sh\necho "%s/run"\n' "$work" >"$work/bin/doveconf"
cp "$here/../../../lua/scripts/dovecot/status.sh" "$work/status"
chmod -R go+rX "$work"
chmod 755 "$work/bin/doveconf"

expect_status() { # EXIT_CODE TITLE [WRAPPER…]
    local wanted=$1 what=$2 rc
    shift 2
    PATH="$work/bin:$PATH" "$@" sh "$work/status" any 2>/dev/null
    rc=$?
    if [ $rc -eq "$wanted" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "$what: ended with $rc, not $wanted"
    fi
}
nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups --inh-caps=-all)

expect_status 3 "root: it never ran" env
"$work/bin/dovecot" 600 &
master=$!
echo $master >"$work/run/master.pid"
expect_status 0 "root: it runs" env
expect_status 0 "another user: it runs" "${nobody[@]}"
chmod 700 "$work/run"
expect_status 9 "another user who can't read the PID file" "${nobody[@]}"
chmod 755 "$work/run"
kill $master
wait $master 2>/dev/null
expect_status 3 "root: it has ended" env
expect_status 3 "another user: it has ended" "${nobody[@]}"
echo $$ >"$work/run/master.pid"
expect_status 3 "another user: another program has the PID" "${nobody[@]}"
master=
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
