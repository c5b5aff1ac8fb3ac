#!/bin/bash
# Only a batond that could perform a failover sends the heartbeat. All cases run at once, because each takes a minute.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces etcd jq
# As process 1 of a namespace, the test leaves no process behind.
[ $$ -eq 1 ] || exec unshare --net --pid --fork --kill-child --mount-proc -- "$0" "$@"
ip link set lo up || exit 2
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0

ok() { # TITLE COMMAND…
    "${@:2}" >/dev/null || fail "FAILED: $1"
    passed=$((passed + 1))
}

start_etcd() { # PORT
    etcd --data-dir "$work/etcd$1" --{listen,advertise}-client-urls="http://127.0.0.1:$1" \
        --listen-peer-urls="http://127.0.0.1:1$1" >/dev/null 2>&1 &
}
print_pool() { echo "<controllers self='a'><etcd><endpoint url='http://127.0.0.1:$1'/></etcd></controllers>"; }

start() { # NAME XML [OPTION]
    echo "http://127.0.0.1:8000/$1?key=s3cret" >"$work/$1.secret"
    cat >"$work/$1.xml" <<XML
<baton>
  <state directory="$work/$1"/><control socket="$work/$1.sock"/><api enabled="no"/>
  <secret name="url" file="$1.secret"/>
  <notify heartbeat="url"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks" user="root"/>
  $2
</baton>
XML
    "$build/core/programs/batond/batond" --config "$work/$1.xml" "${@:3}" 2>"$work/$1.log" &
    ok "$1 starts" wait_for grep -s ready: "$work/$1.log"
}
has_lease() { BATON_SOCKET=$work/$1.sock "$build/tools/baton/baton" status --json | jq -e '.controllers.running != []'; }
has_sent() { grep -F "GET /$1?key=s3cret " "$work/requests"; }

umask 077
fresh_nodes
mkdir "$work/www"
touch "$work/www"/{single,member}
python3 -m http.server --bind 127.0.0.1 --directory "$work/www" 8000 >"$work/requests" 2>&1 &

# The silent daemons start first, so that their minute is over when the others send.
start_etcd 2379
start_etcd 2479
doomed=$!
start shadow '' --shadow
start cut-off "$(print_pool 2479)"
ok "a member has its lease before its etcd ends" wait_for has_lease cut-off
kill "$doomed"
start wrong-url ''
start member "$(print_pool 2379)"
start single ''
ok "a start alone sends nothing" not grep GET "$work/requests"

ok "a single controller sends it, without any other receiver" wait_for has_sent single
ok "a member sends it, even without a group" wait_for has_sent member
ok "a refusal is logged" wait_for grep 'heartbeat is not delivered.*404' "$work/wrong-url.log"
ok "a member without etcd is silent" not has_sent cut-off
ok "a shadow is silent" not has_sent shadow
ok "no log has the URL" not grep s3cret "$work"/*.log
ok "a success is not logged" not grep heartbeat "$work/single.log"
ok "the test command succeeds" run_baton hooks test notify --config "$work/single.xml"
ok "it has sent a heartbeat" test "$(has_sent single | wc -l)" = 2
ok "it fails for a wrong URL" not run_baton hooks test notify --config "$work/wrong-url.xml"
echo "$passed passed, 0 failed"
