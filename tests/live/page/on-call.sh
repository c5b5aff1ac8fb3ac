#!/bin/bash
# Does the work of the person on call on the web page, in a real browser: two groups, one of them with three servers.
# With "pool", the page is that of a controller that runs neither group. Needs no root; the services are files.
#
#   on-call.sh BUILD [pool]
set -u

build=$(cd "$1" && pwd) || exit 2
pool=${2:-}
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" node chromium jq ${pool:+etcd}
"$(dirname "$0")/../../npm-install" "$(dirname "$0")" || { echo "skipped: playwright-core could not be fetched from npm" && exit 77; }
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

print_group() { # NAME NUMBER_OF_NODES
    local i
    mkdir -p "$work/nodes/$1"
    echo "<group name='$1'><readiness enabled='no'/><policy file='$here/files.lua'><set name='directory' value='$work/nodes/$1'/>
        <set name='every' value='0.5'/><set name='gate' value='$work/nodes/gate'/><set name='dark' value='true'/></policy>"
    for ((i = 1; i <= $2; i++)); do
        echo "<node name='$1$i' address='127.0.0.$i' priority='$i'><ssh port='$ssh_port'/></node>"
        touch "$work/nodes/$1/$1$i.ok"
    done
    touch "$work/nodes/$1/${1}1.up"
    echo "</group>"
}

print_config() { # FILE_NAME PORT MEMBER
    echo "<baton><state directory='$work/$1'/><control socket='$work/$1.sock'/><lua directory='$work/lua'/>
        <hooks directory='$work/hooks'/><api address='127.0.0.1' port='$2'/>"
    [ -z "$pool" ] || echo "<controllers self='$3' ttl='30s'><etcd><endpoint url='$etcd'/></etcd></controllers>"
    print_group files 3
    print_group web 2
    echo "</baton>"
}

# In a pool, a hash of the members' names gives both groups to north.
runs_both() { # FILE_NAME
    BATON_SOCKET=$work/$1.sock "$build/tools/baton/baton" status --json 2>/dev/null |
        jq -e '[.groups[]? | .active_node, .controller // "north"] == ["files1", "north", "web1", "north"]' >/dev/null
}

others=()
trap 'kill "${others[@]}" 2>/dev/null; wait "${others[@]}"; clean_up' EXIT
fresh_nodes
port=$(find_port) ssh_port=$(find_port)
if [ -n "$pool" ]; then
    etcd=http://127.0.0.1:$(find_port) peer=http://127.0.0.1:$(find_port)
    etcd --data-dir "$work/etcd" --listen-client-urls "$etcd" --advertise-client-urls "$etcd" --listen-peer-urls "$peer" \
        --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>"$work/etcd.out" &
    others+=($!)
    (umask 022 && print_config first "$(find_port)" north >"$work/first.xml")
    "$build/core/programs/batond/batond" --config "$work/first.xml" 2>"$work/first.log" &
    others+=($!)
    wait_for runs_both first || fail "the first controller does not run the groups"
fi
print_config control "$port" south >"$work/baton.xml"
start_daemon batond.log
wait_for runs_both control || fail "the groups are not adopted"
BATON_SOCKET=$work/control.sock BATOND=$daemon TMPDIR=$work \
    timeout -k 5 600 node "$here/../page/on-call.mjs" "https://127.0.0.1:$port/" "$work/nodes" "$build/tools/baton/baton" "$(command -v chromium)" &
others+=($!)
await_driver $!
