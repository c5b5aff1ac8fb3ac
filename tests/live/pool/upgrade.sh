#!/bin/bash
# A pool of two is upgraded from 3.3.0, member by member, with real etcd. The group goes from the old version to the new
# one, back, and forth again. Each must continue with what the other has saved, and pass commands on to it.
#
# Version 3.3.0 is built from git's history, unless BATON_OLD_BUILD names a build of it.
set -u
RELEASE=3d2be7f3

build=$(cd "$1" && pwd) && root=$(cd "$(dirname "$0")/../../.." && pwd) || exit 2
# shellcheck source=tests/able
. "$root/tests/able" namespaces etcd git jq sqlite3
git -C "$root" cat-file -e $RELEASE 2>/dev/null || { echo "skipped: version 3.3.0 is not in git's history" && exit 77; }
[ -n "${UPGRADE_INSIDE:-}" ] || UPGRADE_INSIDE=yes exec unshare --net --mount -- "$0" "$@"
ip link set lo up || exit 2
# shellcheck source=tests/live/support/files-lab
. "$root/tests/live/support/files-lab"
passed=0 store=''
declare -A pid=() version=() build_of=([old]=${BATON_OLD_BUILD:-$work/old/build} [new]=$build)

end_all() {
    kill -9 "${pid[@]}" ${store:+"$store"} 2>/dev/null
    wait 2>/dev/null
    clean_up
}
trap end_all EXIT

attempt() { "$@" >"$work/last.log"; }
ok() { # TITLE COMMAND…: must succeed within 40 s
    wait_for attempt "${@:2}" || fail "FAILED: $1"
    passed=$((passed + 1))
}

start() { # MEMBER old|new
    cat >"$work/$1.xml" <<XML
<baton>
  <state directory="$work/state$1"/><control socket="$work/$1.sock"/><api enabled="no"/>
  <lua directory="$work/$2/lua"/><hooks directory="$work/hooks"/>
  <controllers self="control0$1" ttl="10s" renew="1s"><etcd><endpoint url="http://127.0.0.1:2379"/></etcd></controllers>
  <group name="files"><fencing-tokens keep="no"/><readiness enabled="no"/>
    <policy file="$work/policy.lua"><set name="directory" value="$work/nodes"/><set name="every" value="0.5"/></policy>
    <node name="server01" address="127.0.0.1" priority="1"><ssh/></node>
    <node name="server02" address="127.0.0.2" priority="2"><ssh/></node>
  </group>
</baton>
XML
    "${build_of[$2]}/core/programs/batond/batond" --config "$work/$1.xml" 2>>"$work/$1.log" &
    pid[$1]=$! version[$1]=$2
    disown
}

has_ended() { ! kill -0 "${pid[$1]}" 2>/dev/null; } # MEMBER
end() { # MEMBER SIGNAL
    kill "-$2" "${pid[$1]}"
    ok "control0$1 ends" has_ended "$1"
    unset "pid[$1]"
}

at() { # MEMBER ARGUMENT…
    BATON_SOCKET=$work/$1.sock timeout $((20 * BATON_TEST_FACTOR)) "${build_of[${version[$1]}]}/tools/baton/baton" "${@:2}" 2>&1
}
shows() { at "$1" status --json | jq -en "input | .groups[0] | $2" 2>&1; } # MEMBER FILTER
has_format() { [ "$(sqlite3 -readonly "$work/state$1/journal.db" 'PRAGMA user_version')" = "$2" ]; } # MEMBER FORMAT

expect_state() { # MEMBER CONTROLLER NODE EPOCH STARTS [FILTER]
    ok "control0$1 shows $3 with the epoch $4, under control0$2 (${version[$2]})" shows "$1" "
        .controller == \"control0$2\" and .active_node == \"$3\" and .epoch == $4 and (${6:-true})
        and any(.nodes[]; .name == \"$3\" and .state == \"Active\")"
    [ "$(cd "$work/nodes" && echo ./*.up)" = "./$3.up" ] || fail "the service does not run on $3 alone"
    [ "$(readlink "$work/nodes/starts")" = "$5" ] || fail "group.kept has lost its count of $5 starts"
}

umask 022
mkdir -p "$work"/{old,new,hooks,nodes,etcd}
git -C "$root" archive $RELEASE | tar -C "$work/old" --no-same-permissions -xf - && cp -R "$root/lua" "$work/new" || exit 2
if [ -z "${BATON_OLD_BUILD:-}" ]; then
    { cmake -S "$work/old" -B "$work/old/build" -G Ninja -DCMAKE_BUILD_TYPE=None && ninja -C "$work/old/build" batond baton; } \
        >"$work/build.log" 2>&1 || fail "can't build version 3.3.0"
fi
# The policy counts the starts in group.kept, and shows the count as the target of a link. A controller saves only its
# first change of group.kept at once, so each makes one start.
sed '/^local function start(node)$/a\
    group.kept.starts = (group.kept.starts or 0) + 1\
    exec { command = { "ln", "-sfn", tostring(group.kept.starts), param.directory .. "/starts" }, timeout = 5 }' \
    "$here/files.lua" >"$work/policy.lua"
touch "$work"/nodes/{server01.ok,server02.ok,server01.up}
mount -t tmpfs -o size=256m tmpfs "$work/etcd" && mounted=$work/etcd
etcd --data-dir "$work/etcd" --logger zap --log-level error >"$work/etcd.log" 2>&1 &
store=$!
disown

# The group prefers control01.
start 1 old
ok "the old version adopts the service" shows 1 '.active_node == "server01"'
start 2 old
ok "the second member joins" shows 2 '.controller == "control01"'
end 2 TERM
ok "its journal has format 1" has_format 2 1
start 2 new
ok "the upgraded member joins" shows 2 '.controller == "control01"'
ok "its journal has format 2" has_format 2 2
ok "the new version passes a move on to the old one" at 2 failover files --to server02 --wait
ok "... and a pause" at 2 pause files --reason "an upgrade"
expect_state 2 1 server02 2 1 .paused

end 1 TERM
expect_state 2 2 server02 2 1 '.paused and (.paused_why | test("an upgrade"))'
ok "the pause ends" at 2 resume files
rm "$work/nodes/server02.ok"
expect_state 2 2 server01 3 2
touch "$work/nodes/server02.ok"
ok "a maintenance begins" at 2 maintenance files server02 --reason "new disks"
ok "the group is stopped" at 2 stop files

start 1 old
ok "the old version takes over a stopped group" shows 1 '.controller == "control01" and .stopped and .nodes[1].maintenance'
ok "... and starts it" at 1 start files
ok "... on server01" shows 1 '.active_node == "server01"'
epoch=$(shows 1 .epoch)
expect_state 2 1 server01 "$epoch" 3
ok "the maintenance ends" at 1 maintenance files server02 --end

end 2 TERM
start 2 old
ok "a downgraded member refuses the journal" grep "has version 2, and this Baton reads only version 1" "$work/2.log"
ok "... and ends" has_ended 2
rm -r "$work/state2"
start 2 old
end 1 KILL
expect_state 2 2 server01 "$epoch" 3
rm "$work/nodes/server01.ok"
expect_state 2 2 server02 $((epoch + 1)) 4
touch "$work/nodes/server01.ok"

read_history() { at 1 history --json --limit 5000 --journal "$work/state1/journal.db"; }
before=$(read_history)
start 1 new
expect_state 2 1 server02 $((epoch + 1)) 4
ok "the journal of the killed member has format 2" has_format 1 2
read_history >"$work/after.json"
# shellcheck disable=SC2016 # a variable of jq
ok "... and its history" jq -e --argjson old "$before" '($old | length > 20) and .[:$old | length] == $old' "$work/after.json"
ok "the old version passes a move on to the new one" at 2 failover files --to server01 --wait
expect_state 2 1 server01 $((epoch + 2)) 5

echo "$passed passed, 0 failed"
