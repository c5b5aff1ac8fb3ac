#!/bin/bash
# Three controllers share twelve groups through etcd. One is killed, one exits and one is suspended; each group must
# always be managed by one controller, which continues from its predecessor's state.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces etcd jq
[ -n "${CONTROLLERS_INSIDE:-}" ] || CONTROLLERS_INSIDE=yes exec unshare --net --mount -- "$0" "$@"
ip link set lo up || exit 2
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0 store='' GROUPS_ALL=12
declare -A controller=()

end_all() {
    kill -CONT "${controller[@]}" 2>/dev/null
    kill -9 "${controller[@]}" $store 2>/dev/null
    wait 2>/dev/null
    clean_up
}
trap end_all EXIT

ok() { # TITLE COMMAND…: must succeed within 30 s
    local what=$1
    shift
    wait_for "$@" || fail "FAILED: $what"
    passed=$((passed + 1))
}

# Each group has its own servers, because groups that share one have the same controller.
groups() {
    local i
    for ((i = 1; i <= GROUPS_ALL; i++)); do
        mkdir -p "$work/nodes/$i"
        touch "$work/nodes/$i"/server0{1,2}"-files$i.ok" "$work/nodes/$i/server01-files$i.up"
        cat <<XML
<group name="files$i"><fencing-tokens keep="no"/><readiness enabled="no"/>
  <policy file="$here/files.lua"><set name="directory" value="$work/nodes/$i"/><set name="every" value="0.5"/></policy>
  <node name="server01-files$i" address="127.0.$i.1" priority="1"><ssh/></node>
  <node name="server02-files$i" address="127.0.$i.2" priority="2"><ssh/></node>
</group>
XML
    done
}

start() { # N [TEXT]: starts controller N; TEXT is appended to its configuration
    cat >"$work/$1.xml" <<XML
<baton>
  <state directory="$work/state$1"/><control socket="$work/$1.sock"/><api enabled="no"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/>
  <controllers self="control0$1" ttl="10s" renew="1s">
    <etcd><endpoint url="http://127.0.0.1:2379"/></etcd>
  </controllers>
  $(cat "$work/groups")
</baton>${2:-}
XML
    chmod go-w "$work/$1.xml"
    "$build/core/programs/batond/batond" --config "$work/$1.xml" 2>>"$work/$1.log" &
    controller[$1]=$!
    disown
}

of() { # N ARGUMENT…: runs baton against controller N
    local n=$1
    shift
    BATON_SOCKET=$work/$n.sock timeout $((10 * BATON_TEST_FACTOR)) "$build/tools/baton/baton" "$@" 2>&1
}

# Prints the groups that the controllers N… manage and that have an active node.
watched() {
    local n
    for n in "$@"; do
        of "$n" status --json |
            jq -r '.controllers.self as $self | .groups[] | select(.controller == $self and .active_node != null) | .name' 2>/dev/null
    done | sort
}
all_are_watched_by() { # N…: exactly one of them manages each group
    local all
    all=$(watched "$@")
    [ "$(wc -l <<<"$all")" = $GROUPS_ALL ] && [ "$(sort -u <<<"$all" | wc -l)" = $GROUPS_ALL ]
}
one_of() { watched "$1" | head -n 1; } # prints one group of controller N
is_now() { # GROUP ACTIVE_NODE EPOCH N…: as reported by any of these controllers
    local group=$1 wanted="$2-$1 $3" n
    shift 3
    for n in "$@"; do
        of "$n" status "$group" --json | jq -re '.groups[0] | "\(.active_node) \(.epoch)"' 2>/dev/null
    done | grep -qx "$wanted"
}
is_paused() { # GROUP N…
    local group=$1 n
    shift
    for n in "$@"; do of "$n" status "$group" --json | jq -e '.groups[0].paused' 2>/dev/null; done | grep -qx true
}
all_served_once() { # each group runs on exactly one node
    local i
    for ((i = 1; i <= GROUPS_ALL; i++)); do
        [ "$(find "$work/nodes/$i" -name '*.up' | wc -l)" = 1 ] || return 1
    done
}
up_on() { [ -e "$work/nodes/${1#files}/$2-$1.up" ]; }

mkdir -p "$work/hooks" "$work/nodes"
cp -R "$here/../../../lua" "$work/" && chmod -R go-w "$work/lua" "$here/files.lua"
groups >"$work/groups"
# Keep etcd's data in memory, so that a busy disk can't affect the test.
mkdir "$work/etcd" && mount -t tmpfs -o size=256m tmpfs "$work/etcd" && mounted=$work/etcd
etcd --data-dir "$work/etcd" --logger zap --log-level error >"$work/etcd.log" 2>&1 &
store=$!
disown

start 1
ok "a single controller manages all groups" all_are_watched_by 1
has_some() { [ -n "$(one_of "$1")" ]; }
start 3
ok "a second controller gets some groups" has_some 3
start 2 # As the last to join, it keeps each group that it gets.
ok "three controllers share the groups" all_are_watched_by 1 2 3
each_has_some() { has_some 1 && has_some 2 && has_some 3; }
ok "each controller has some groups" each_has_some
ok "nothing was moved or stopped" all_served_once
group=$(one_of 2)
names_controller() { of 1 status "$group" --details | grep -q "; controller control02"; }
ok "another controller names the group's controller" names_controller
lists_controllers() { of 1 status --details | grep -q "control03: runs"; }
ok "the status lists the other controllers" lists_controllers
shows_all() { [ "$(of 1 status | grep -c '^files[0-9]*  *runs on')" = $GROUPS_ALL ]; }
ok "one controller shows all groups" shows_all
get_revision() { etcdctl get none --write-out json | jq -e .header.revision; }
writes_nothing() {
    local before
    before=$(get_revision) && sleep 3 && [ "$(get_revision)" = "$before" ]
}
ok "an idle pool writes nothing to etcd" writes_nothing
post() { # N ACTION BODY
    curl -s --unix-socket "$work/$1.sock" -H 'Idempotency-Key: one' --json "$3" "http://batond/v1/groups/$group/$2"
}
post 1 preflight '{"epoch":9}' | grep -q 'has moved since' || fail "a forwarded request ignores its epoch"
post 1 preflight '{}' | grep -q '"ok":true' || fail "a refused request has used up its key"
post 3 preflight '{}' | grep -q replayed || fail "a request is executed again through another controller"

# The succeeding controller must know the active node and the epoch.
of 2 failover "$group" --to "server02-$group" --reason test --wait >"$work/said" || fail "no failover: $(cat "$work/said")"
ok "control02 moves $group" is_now "$group" server02 2 2
has_another() { other=$(watched 2 | grep -vxm 1 "$group"); } # groups may still be in transfer to control02
ok "control02 has another group" has_another
of 2 pause "$other" --reason "work on the rack" >/dev/null || fail "no pause of $other"
kill -9 "${controller[2]}"
ok "control02 is killed: the others watch its groups" all_are_watched_by 1 3
ok "$group is where it was, with its epoch" is_now "$group" server02 2 1 3
ok "and was not touched" up_on "$group" server02
ok "$other is paused still" is_paused "$other" 1 3
rm "$work/nodes/${group#files}/server02-$group.ok"
ok "the new controller moves $group, with the next epoch" is_now "$group" server01 3 1 3
start 2
ok "control02 is back: it gets its share" all_are_watched_by 1 2 3
has_grant_in_history() { # the grant stays in the history of the controller that made it
    local n
    for n in 1 3; do of $n history --limit 5000 --json; done |
        jq -c 'arrays | .[] | select(.kind == "grant" and .epoch == 3)' | grep -q .
}
ok "the controller that moved $group still has the grant in its history" has_grant_in_history

# A pause applies on all controllers.
pauses_one() { # retried: on a busy machine the controller may briefly lose its lease and the group
    group=$(one_of 3)
    [ -n "$group" ] && of 3 pause "$group" --reason "work on the rack" >/dev/null
}
ok "control03 pauses a group" pauses_one
kill "${controller[3]}"
ok "control03 ends: the others watch its groups" all_are_watched_by 1 2
ok "$group is paused still" is_paused "$group" 1 2

# A controller that is suspended for longer than its lease finds its groups taken over, and must do nothing.
has_movable_group() {
    group=$(of 1 status --json |
        jq -r '[.groups[] | select(.controller == "control01" and .active_node == "server01-" + .name and .epoch == 1 and (.paused | not)).name][0] // empty')
    [ -n "$group" ]
}
ok "control01 has a group that can move" has_movable_group
kill -STOP "${controller[1]}"
ok "control01 is suspended: control02 watches all" all_are_watched_by 2
rm "$work/nodes/${group#files}/server01-$group.ok"
ok "$group fails on server01 and is moved" is_now "$group" server02 2 2
kill -CONT "${controller[1]}"
each_has_some_of_two() { all_are_watched_by 1 2 && has_some 1; }
ok "control01 resumes: it gets its share again" each_has_some_of_two
ok "each group is served once" all_served_once

start 3 '<'
ok "control03 returns with a broken file, and gets its share" has_some 3
has_only_refusal() {
    of 3 status --json | jq -e -n 'input | [.problems[].code, .controllers.problems[].code] == ["config-refused"]' >/dev/null
}
ok "it reports the file, and does not differ from the others" has_only_refusal
kill "${controller[3]}"
ok "control03 ends again" all_are_watched_by 1 2

# Without etcd a controller has no groups, so check, status and the lease metric must report the problem.
reports_lost_lease() {
    of "$1" check | grep -q "^BATON CRITICAL - .*The controller control0$1 can't use etcd: " &&
        of "$1" check --format prometheus | grep -qx "baton_controller_lease 0" &&
        of "$1" status files1 | grep -q "^files1 is in an UNKNOWN state"
}
kill -STOP $store
ok "etcd does not answer: control01 reports that" reports_lost_lease 1
ok "… and so does control02" reports_lost_lease 2
kill -CONT $store
ok "etcd answers: all are watched again" all_are_watched_by 1 2

echo "$passed passed, 0 failed"
