#!/bin/bash
# Tests the status script of lua/mail/postfix.lua against a real Postfix that is stopped, running or killed, and
# while a concurrent status check holds the master's lock.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces postfix flock lua5.4 ip
# shellcheck source=tests/assert
. "$(dirname "$0")/../../assert"
here=$(cd "$(dirname "$0")" && pwd)
[ -n "${BATON_POSTFIX_INSIDE:-}" ] || BATON_POSTFIX_INSIDE=1 exec unshare --net --pid --fork --kill-child --mount-proc "$0" "$@"
ip link set lo up || exit 2 # Postfix needs a network address
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-postfix.XXXXXX") || exit 2
trap 'postfix -c "$work/etc" abort >/dev/null 2>&1; rm -rf "$work"' EXIT
passed=0 failed=0
chmod 755 "$work"
mkdir -p "$work/etc" "$work/spool" "$work/lib"
chown postfix "$work/lib"
cp -R /etc/postfix/postfix-files /etc/postfix/postfix-files.d /etc/postfix/dynamicmaps.cf "$work/etc/" || exit 2
printf '%s\n' "compatibility_level = 3.6" "queue_directory = $work/spool" "data_directory = $work/lib" \
    "maillog_file = $work/mail.log" "maillog_file_prefixes = $work" "inet_protocols = ipv4" >"$work/etc/main.cf"
printf '%s\n' "qmgr unix n - n 300 1 qmgr" "postlog unix-dgram n - n - 1 postlogd" >"$work/etc/master.cf"

# Extract the scripts from the module.
LUA_PATH=$(printf '%s?.lua;' "$here"/../../../lua/{,*/}) lua5.4 - "$work" <<'END' || exit 2
function script_file(name) return io.open(package.path:match "^[^?]*" .. "scripts/" .. name):read "a" end
package.loaded.commands = { new = function(lines) return lines end }
package.loaded.remote = { quote = function(word) return word end }
package.loaded.resource, package.loaded.systemd = package.loaded.commands, {}
package.loaded.settings = {}
package.loaded.origin = { track = function(_, build) return build end }
for _, verb in ipairs { "status", "stop" } do
    local out = io.open(arg[1] .. "/" .. verb, "w")
    out:write(require("postfix").instance { config = '"$1"' }[verb])
    out:close()
end
END

expect_status() { # EXIT_CODE TITLE
    local rc
    sh "$work/status" "$work/etc" >"$work/said" 2>&1
    rc=$?
    if [ $rc -eq "$1" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "$2: ended with $rc, not $1: $(cat "$work/said")"
    fi
}

expect_status 3 "it never ran"
postfix -c "$work/etc" start >"$work/log" 2>&1 || { cat "$work/log" && exit 1; }
expect_status 0 "it runs"
master=$(tr -cd 0-9 <"$work/spool/pid/master.pid")
kill -9 "$master"
while [ -d "/proc/$master" ]; do sleep 0.02; done
expect_status 3 "it was killed"
exec 7<"$work/spool/pid/master.pid"
flock 7
expect_status 9 "it was killed, and a concurrent check holds the lock"
exec 7<&-
expect_status 3 "the lock is released"
postfix -c "$work/etc" start >"$work/log" 2>&1 || { cat "$work/log" && exit 1; }
master=$(tr -cd 0-9 <"$work/spool/pid/master.pid")
rm "$work/spool/pid/master.pid"
expect_status 0 "it has lost its pid file"
sh "$work/stop" "$work/etc"
timeout "$WAIT_LIMIT_S" sh -c "while [ -e /proc/$master/exe ]; do sleep 0.02; done" || { echo "the stop has left the master" && exit 1; }
expect_status 3 "it was stopped without its pid file"
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
