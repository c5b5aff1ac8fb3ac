#!/bin/bash
# Adds groups through files in conf.d and a reload, and checks that the existing groups are not disturbed. Covers a
# single controller, and two controllers that share the groups.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces etcd jq
[ -n "${CONF_D_INSIDE:-}" ] || CONF_D_INSIDE=yes exec unshare --net --mount --pid --fork --mount-proc --kill-child -- "$0" "$@"
ip link set lo up || exit 2
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0 running=()
store='<etcd><endpoint url="http://127.0.0.1:2379"/></etcd>'

# The other processes end with the namespace.
trap 'kill -9 "${running[@]}" 2>/dev/null; clean_up' EXIT

ok() { # TITLE COMMAND…: must succeed within 30 s
    local what=$1
    shift
    wait_for "$@" || fail "FAILED: $what; $(cat "$work/said" 2>&1)"
    passed=$((passed + 1))
}

add() { # GROUP DAEMON…: writes the group's file for each of these daemons
    local group=$1 n
    shift
    mkdir -p "$work/nodes/$group"
    touch "$work/nodes/$group"/server0{1,2}.ok "$work/nodes/$group/server01.up"
    for n in "$@"; do
        mkdir -p "$work/$n/conf.d"
        cat >"$work/$n/conf.d/$group.xml" <<XML
<group name="$group"><fencing-tokens keep="no"/><readiness enabled="no"/>
  <policy file="$here/files.lua"><set name="directory" value="$work/nodes/$group"/><set name="every" value="0.5"/></policy>
  <node name="server01" address="127.0.0.1" priority="1"><ssh/></node>
  <node name="server02" address="127.0.0.2" priority="2"><ssh/></node>
</group>
XML
    done
}

start() { # DAEMON XML_ELEMENT
    cat >"$work/$1/baton.xml" <<XML
<baton>
  <state directory="state"/><control socket="control.sock"/><api enabled="no"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/>$2
</baton>
XML
    "$build/core/programs/batond/batond" --config "$work/$1/baton.xml" 2>>"$work/$1.log" &
    running+=($!)
    disown
}

end_all() {
    kill -9 "${running[@]}"
    running=()
}

of() { # DAEMON ARGUMENT…: runs baton against that daemon
    local n=$1
    shift
    BATON_SOCKET=$work/$n/control.sock timeout "$WAIT_LIMIT_S" "$build/tools/baton/baton" "$@" 2>&1
}
reloads() { of "$1" reload >"$work/said"; }
refuses() { ! reloads "$1" && grep -qF -- "$2" "$work/said"; }
watched() { # DAEMON…: prints the groups that have an active node, on one line
    local n
    for n in "$@"; do
        of "$n" status --json |
            jq -r '.controllers.self as $self | .groups[] | select(.controller == $self and .active_node != null) | .name' 2>/dev/null
    done | sort | xargs
}
watch() { [ "$(watched "${@:2}")" = "$1" ]; } # GROUPS DAEMON…
was_reloaded() { of "$1" history "$2" --events | grep -q "reload by"; }
left_alone() { ! was_reloaded "$@"; }
only_on() { [ "$(cd "$work/nodes/$1" && echo ./*.up)" = "./$2.up" ]; }
fails_over() { rm -f "$work/nodes/$1/server01.ok" && only_on "$1" server02; }

alone() {
    add mail one
    start one ""
    ok "a group of conf.d is watched" watch mail one
    add web one
    add db one
    echo '<group name="x"><polcy/></group>' >"$work/one/conf.d/x.xml"
    ok "the error names the invalid file" refuses one "conf.d/x.xml:1: unknown element <polcy>"
    ok "... and no group is added" watch mail one
    install -m 600 /dev/null "$work/one/token"
    echo '<baton><secret name="s" file="../token"/></baton>' >"$work/one/conf.d/x.xml"
    ok "a reload succeeds" reloads one
    ok "... adds the new groups" watch "db mail web" one
    ok "... and does not reload the old group" left_alone one mail
    ok "... and appears in a new group's history" was_reloaded one web
    ok "a new group fails over" fails_over web
    sed -i 's/"0.5"/"0.4"/' "$work/one/conf.d/db.xml"
    ok "a changed group is reloaded" reloads one
    ok "... and no other group is" left_alone one mail
    ok "a reload without a change succeeds" reloads one
    ok "... and reloads all groups" was_reloaded one mail
    rm "$work/one/conf.d/db.xml"
    ok "a removed group is refused" refuses one "conf.d/db.xml: group db was removed"
    end_all
}

differ() { of "$1" status --json | jq -e .controllers.other >/dev/null; }
agree() { ! differ c1 && ! differ c2; }

controllers() {
    local group n theirs
    for group in g1 g2 g3 g4; do add $group c1 c2; done
    # c1 is listed on a node, so c2 is preferred.
    local members='<member name="c1" address="127.0.0.2"/><member name="c2" address="127.0.0.3"/>'
    for n in c1 c2; do start $n "<controllers self=\"$n\" renew=\"500ms\">$store$members</controllers>"; done
    ok "groups on the same servers have one controller" watch "g1 g2 g3 g4" c2
    for group in a1 a2 a3; do add $group c1 c2; done
    ok "one controller reloads" reloads c1
    ok "... and the other reports that the configurations differ" differ c2
    ok "the other controller reloads" reloads c2
    ok "... and each group is watched once" watch "a1 a2 a3 g1 g2 g3 g4" c1 c2
    ok "... and they agree again" agree
    ok "a new group fails over" fails_over a1
    theirs=$(watched c2 | grep -o 'g.' | head -n 1)
    ok "an old group was left alone" left_alone c2 "$theirs"
    ok "... and fails over" fails_over "$theirs"
    sed -i s/127.0.0.1/127.0.0.9/ "$work/c2/conf.d/"*.xml
    # Either controller may watch the first group. Each line is a pattern of its own.
    ok "a changed node address is refused" refuses c2 $'now names another machine\nstill runs on the old machine'
    sed -i s/127.0.0.9/127.0.0.1/ "$work/c2/conf.d/"*.xml
    sed 's/name = "service", start/name = "other", start/' "$here/files.lua" >"$work/other.lua"
    sed -i "s,$here/files.lua,$work/other.lua," "$work/c1/conf.d/$theirs.xml"
    ok "a changed resource in the other controller's group is accepted" reloads c1
    sed -i "s,$here/files.lua,$work/other.lua," "$work/c2/conf.d/$theirs.xml"
    cp "$here/files.lua" "$work/other.lua"
    ok "the other controller reads the same XML, but another policy" reloads c2
    ok "... and they differ" differ c2
    ok "the first controller reads that policy" reloads c1
    ok "... and they agree" agree
    sed -i s/500ms/600ms/ "$work/c2/baton.xml"
    ok "a changed lease interval is refused" refuses c2 "<controllers> has changed"
    end_all
}

umask 022
mkdir -p "$work/hooks"
cp -R "$here/../../../lua" "$work/" && chmod -R go-w "$work/lua" "$here/files.lua"
# Keep etcd's data in memory, so that a busy disk can't affect the test.
mkdir "$work/etcd" && mount -t tmpfs -o size=256m tmpfs "$work/etcd" && mounted=$work/etcd
etcd --data-dir "$work/etcd" --logger zap --log-level error >"$work/etcd.log" 2>&1 &
disown

alone
controllers
echo "$passed passed, 0 failed"
