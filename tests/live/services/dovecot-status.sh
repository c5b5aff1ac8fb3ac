#!/bin/bash
# Tests Dovecot's status script: without root, it must not report a running Dovecot as stopped. A copy of sleep named
# dovecot stands in for the server.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root
# shellcheck source=tests/assert
. "$(dirname "$0")/../../assert"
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
    PATH="$work/bin:$PATH" "$@" sh "$work/status" "$work/dovecot.conf" 2>/dev/null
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

# A real master, whose pid file is lost.
if command -v dovecot >/dev/null; then
    rm "$work"/bin/* "$work/run/master.pid"
    [[ $(dovecot --version) = 2.3* ]] || printf 'dovecot_%s_version = 2.4.0\n' config storage >"$work/dovecot.conf"
    printf '%s\n' "base_dir = $work/run" "state_dir = $work/state" "log_path = $work/log" 'protocols =' 'ssl = no' \
        >>"$work/dovecot.conf"
    for verb in stop kill; do
        dovecot -F -c "$work/dovecot.conf" &
        master=$!
        timeout "$WAIT_LIMIT_S" sh -c "until [ -s $work/run/master.pid ]; do sleep 0.02; done" && rm "$work/run/master.pid" || exit 2
        expect_status 0 "root: it has lost its pid file" env
        expect_status 0 "another user: it has lost its pid file" "${nobody[@]}"
        sh -c "$(cat "$work/status" "$here/../../../lua/scripts/dovecot/$verb.sh")" sh "$work/dovecot.conf"
        timeout "$WAIT_LIMIT_S" sh -c "while [ -e /proc/$master/exe ]; do sleep 0.02; done" || { echo "$verb has left the master" && exit 1; }
        expect_status 3 "root: after a $verb without the pid file" env
    done 2>/dev/null
fi
master=
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
