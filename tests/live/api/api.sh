#!/bin/bash
# Tests the HTTPS API of a real batond: the OpenAPI description is valid, every operation responds as described, and
# invalid requests get an error message without disturbing the daemon. Needs no root; the service is a file (files.lua).
set -u

build=$(cd "$1" && pwd) || exit 2
skip() { echo "skipped: $*" && exit 77; }
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" node openssl
"$(dirname "$0")/../../npm-install" "$(dirname "$0")" || skip "openapi-schema-validator could not be fetched from npm"
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

port=$(node -e 'const s = require("net").createServer().listen(0, "127.0.0.1", () => { console.log(s.address().port); s.close(); })')

# certificate NAME DAYS: creates a client certificate signed by the test's CA.
certificate() {
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
        -keyout "$work/$1.key" -out "$work/$1.csr" &&
        openssl x509 -req -in "$work/$1.csr" -CA "$work/ca.pem" -CAkey "$work/ca.key" -days "$2" \
            -out "$work/$1.pem"
}
{
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=staff -days 365 \
        -keyout "$work/ca.key" -out "$work/ca.pem" && certificate alice 2 && certificate late -1 &&
        certificate stranger 2
} >"$work/openssl" 2>&1 || fail "no certificates: $(cat "$work/openssl")"

fresh_nodes
sed -i "s,<hooks ,<api address=\"127.0.0.1\" port=\"$port\" client-ca=\"$work/ca.pem\">\n    <client name=\"alice\" role=\"operator\"/><client name=\"late\" role=\"operator\"/></api>\n  &," \
    "$work/baton.xml"
start_daemon batond.log
wait_for owner_is server01 || fail "server01 is not adopted"
BATON_SOCKET=$work/control.sock timeout -k 5 $((3 * WAIT_LIMIT_S)) node "$here/../api/ask.mjs" "$port" "$work" \
    "$build/tools/baton/baton"
rc=$?
gone && fail "batond has ended"

# A request that is retried with the same Idempotency-Key after a restart of batond is not executed twice.
token=$(run_baton token add zoe --role operator)
pause() {
    curl -s -o /dev/null -w '%{http_code}' --cacert "$work/state/api.crt" -H "Authorization: Bearer $token" \
        -H 'Content-Type: application/json' -H 'Idempotency-Key: once' -d '{"reason":"a try"}' \
        "https://127.0.0.1:$port/v1/groups/files/pause"
}
answers=$(pause)
stop_daemon
start_daemon batond.log
wait_for [ -S "$work/control.sock" ] && wait_for run_baton status >/dev/null
answers="$answers $(pause)"
[ "$answers" = "200 409" ] || fail "before and after a restart: $answers"
[ $rc -eq 0 ] || tail -n 20 "$work/batond.log"
exit $rc
