#!/bin/bash
# Runs `baton new` on server03 against two servers with Redis, passwords and sudo: with options and interactively, as
# root and as a user with sudo.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect redis-server
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
LAB_GROUP=redis-server
lab_up redis
one=$(lab_address server01) two=$(lab_address server02) password='it'\''s $ecret'
key_of() { ssh-keygen -lf "$LAB_DIR/$1/ssh_host_ed25519_key.pub" | cut -d' ' -f2; }
key1=$(key_of server01) key2=$(key_of server02)
on_both() { lab_parallel "${LAB_NODES[*]}" "$@"; }
allow_root_login() { echo "PermitRootLogin $2" | lab_write "$1" /etc/ssh/sshd_config.d/root.conf && lab_on "$1" systemctl restart ssh; }

prepare() { # SERVER
    manual_add_user "$1" alice "$password" sudo && manual_add_user "$1" bob "$password" &&
        echo "root:$password" | lab_on "$1" chpasswd -c SHA256 &&
        printf '[Service]\nExecStart=sleep infinity\n' | lab_write "$1" /etc/systemd/system/other.service &&
        lab_on "$1" sh -c 'printf "# a line without its end" >~/.ssh/authorized_keys; systemctl --quiet enable redis-server' 2>/dev/null
}
on_both prepare && lab_install_baton server03 && echo "$password" | lab_write server03 /opt/password 600 &&
    echo "$two second" | lab_on server03 tee -a /etc/hosts >/dev/null || exit 2
: >"$LAB_DIR/server03/runs-batond"

# Default options; options that follow override them, but --unit adds a unit.
lab_event replaced second server02 # That is the name of its node.
site=(--servers "$one,second" --host-keys "$key1,$key2" --user alice --password-file /opt/password --address "$LAB_FLOATING"
    --no-observe)
flags=("${site[@]}" --unit redis)

ends() { # CODE WORDS OPTION…
    lab_on server03 sh -c 'echo $$ >/run/new.pid; exec baton new "$@"' sh "${@:3}" </dev/null >"$LAB_DIR/said" 2>&1
    [ $? = "$1" ] && grep -F -- "$2" "$LAB_DIR/said" || { cat "$LAB_DIR/said" && false; }
}
state() {
    lab_on server03 sh -c 'ls -A /etc/baton; cat /etc/baton/baton.xml; pgrep -f "^ssh: /tmp/baton-new"'
    for host in "${LAB_NODES[@]}"; do
        lab_on "$host" sh -c 'grep "" ~/.ssh/authorized_keys; systemctl show -p MainPID -p UnitFileState redis-server other
            find /etc/systemd/system /usr/local -name "*baton*"'
    done
} 2>/dev/null
is_as_before() { state | diff "$LAB_DIR/before" -; }
refuses() { state >"$LAB_DIR/before" && ends "$@" && wait_for is_as_before; } # and changes nothing
serves() { wait_for lab_served_by "$1" && ! lab_on "$2" systemctl is-active redis-server; } # SERVER OTHER
start_afresh() {
    lab_on server03 sh -c 'systemctl --quiet disable --now batond; rm -rf /etc/baton/* /var/lib/baton/*'
    on_both lab_on sh -c "systemctl stop redis-server other; ip address flush to $LAB_FLOATING; : >~/.ssh/authorized_keys
        ls /etc/baton-node | xargs -rn 1 baton-node remove; rm -rf /var/lib/baton-fencing-tokens" &>/dev/null
    lab_on client ip neighbour flush to "$LAB_FLOATING"
}
# Runs baton new on a terminal and types each answer at its prompt; \003 is Ctrl-C. OPTIONS may be set.
talk() { # CODE QUESTION ANSWER…
    OPTIONS=${OPTIONS:-} expect -f - -- "${@:2}" >"$LAB_DIR/said" 2>&1 <<'END'
set timeout 100
spawn -ignore SIGINT $env(LAB_DIR)/lab on server03 env --default-signal=INT baton new --no-observe {*}$env(OPTIONS)
foreach {question answer} $argv {
    expect -exact $question { send -- "$answer\r" } default { puts "not asked: $question"; exit 99 }
}
expect -exact {drill now? [y/N] } { send "\r"; exp_continue } eof {} timeout { exit 98 }
exit [lindex [wait] 3]
END
    [ $? = "$1" ] || { cat "$LAB_DIR/said" && false; }
}

# ---- Refusals -----------------------------------------------------------------------------------

check "a missing answer names its option" refuses 2 --servers --yes
check "--yes trusts no host key" refuses 2 --host-keys --servers "$one,$two" --yes
check "a wrong host key is refused" refuses 1 "no host key of $one" "${flags[@]}" --host-keys "${key1}x" --yes
check "root's password login fails on stock Debian" refuses 1 "may use sudo" "${flags[@]}" --user root --yes
check "a user without sudo is refused" refuses 1 "sudo on $one refuses bob" "${flags[@]}" --user bob --yes
check "a missing unit is refused" refuses 1 "server01 has no unit reddis" "${flags[@]}" --unit reddis --yes
check "an address of another machine is refused" refuses 1 "another machine answers" "${flags[@]}" --address "$(lab_address client)" --yes
check "an address of another network is refused" refuses 2 "in no network" "${flags[@]}" --address 10.77.1.100 --yes
check "a webhook without TLS is refused" refuses 2 "use https://" "${flags[@]}" --notify http://chat.test/a1 --yes
check "--dry-run prints the plan" refuses 0 "start redis-server.service on server01" "${flags[@]}" --dry-run --yes
check "nothing is done without --yes" refuses 2 --yes "${flags[@]}"
check "a directory that is not shared: all changes are undone" refuses 1 "same share" "${flags[@]}" --share /opt --yes
check "self-fencing needs a share" refuses 1 "the group has no share" "${flags[@]}" --fence self --yes
check "... and is refused in a container" refuses 1 "server01: the node has no kernel of its own" "${flags[@]}" \
    --share "$LAB_SHARE" --fence self --yes
check "... where it is not offered" refuses 0 "Self-fencing is not possible" "${flags[@]}" --share "$LAB_SHARE" --dry-run
check "another kind of fence refers to the manual" refuses 2 "baton-fencing(7)" "${flags[@]}" --fence http --yes

manual_hold_key server02
wait_for lab_on server02 test -e /tmp/held && lab_on server03 sh -c 'kill "$(cat /run/new.pid)"' &&
    lab_on server02 touch /tmp/released &
check "a signal during the changes: all changes are undone" refuses 130 "All changes were undone" "${flags[@]}" --yes

# ---- By options, as on stock Debian, where the package has started the service everywhere --------

# One after the other, because the first creates the shared data files.
for host in "${LAB_NODES[@]}"; do lab_by_hand "$host" systemctl start redis-server || exit 2; done
printf '[Socket]\nListenStream=/run/redis.sock\n[Install]\nWantedBy=sockets.target\n' |
    lab_write server02 /etc/systemd/system/redis-server.socket && lab_on server02 systemctl --quiet enable redis-server.socket || exit 2
process=$(lab_on server01 systemctl show -p MainPID redis-server)
check "--yes does not take over a running service" refuses 2 --take-over "${flags[@]}" --yes
check "a port that does not answer is refused" refuses 1 "port 81 does not answer" "${flags[@]}" --port 81 --take-over --yes
# Until Baton has added the new address, the client can't see the service that already runs.
lab_event cut client server01
require "--take-over adopts the running service" ends 0 "redis-server is ready for a failover" "${flags[@]}" --share "$LAB_SHARE" --take-over --yes
lab_event reconnect
check "... it says that there is no fence" grep -F "The group has no fence" "$LAB_DIR/said"
check "... server01 serves alone" serves server01 server02
check "... by the same process" still_prints "$process" lab_on server01 systemctl show -p MainPID redis-server
check "... the unit stays enabled" lab_on server02 systemctl is-enabled redis-server
check "... and its socket is named" grep -F '<unit name="redis-server.socket"/>' "$LAB_DIR/said"
check "... the key has a line of its own, only for the controller" \
    lab_on server02 sh -c "grep '^restrict,from=.$(lab_address server03). ssh-ed25519' ~/.ssh/authorized_keys"
check "... Baton can move it" lab_baton failover redis-server --wait
check "... server02 serves alone" serves server02 server01
check "a second group for the same service is refused" refuses 1 "already manages redis-server.service" again "${site[@]}" --unit redis-server --take-over --yes

on_both allow_root_login yes
second_group() {
    lab_baton new "${site[@]}" --user root --unit other --address none --yes --json </dev/null |
        jq -e '.groups[0] | .name == "other" and .active_node == "server01"' && lab_on server01 systemctl is-active other
}
check "a second group, by root's password" second_group
check "... the first stays where it is" serves server02 server01

# ---- On a terminal ------------------------------------------------------------------------------

start_afresh
as_root=("Which servers" "$one $two" "[root]" "" "$key2" y "sent to $one, $two): " "$password"
    "[share]" "" "[none]" "" "[redis-server.service]" "" "table right" "")
state >"$LAB_DIR/before"
check "rejecting a host key aborts" talk 1 "${as_root[@]:0:5}" ""
check "Ctrl-C" talk 130 "${as_root[@]}" "floating address" $'\003'
check "a user without sudo types one password" talk 1 "${as_root[@]:0:3}" bob "${as_root[@]:4:4}"
check "... and reads what to do" grep -F "usermod -aG sudo bob" "$LAB_DIR/said"
check "... none of these leaves anything" wait_for is_as_before
OPTIONS="--address 10.77.1.100" check "as root, who corrects an option" talk 1 "${as_root[@]}" "in no network" "$two" \
    "own address" "$LAB_FLOATING" "power fence" "" "[redis-server]" cache "Send messages" "" "Go ahead" y
check "... and reads that the data would stay behind without a share" grep -F "cache can't fail over" "$LAB_DIR/said"
check "... server01 serves alone" serves server01 server02

start_afresh
on_both allow_root_login prohibit-password && lab_serve_on server02
as_alice=("Which servers" "$one,$two" "[root]" alice "$key2" y "Password of alice" wrong "Password of alice" "$password"
    "[redis-server.service]" "" "table right" no
    "[share]" "" "[$LAB_SHARE]" none "[redis-server.service]" "" "other units" "" "[6379]" "" "table right" "" "[$LAB_FLOATING]" ""
    "power fence" "" "[redis-server]" "" "Send messages" "" "take over redis-server.service on server02? [")
state >"$LAB_DIR/before"
check "declining the takeover aborts" talk 1 "${as_alice[@]}" n
check "... leaves nothing" wait_for is_as_before
check "as a user with sudo" talk 1 "${as_alice[@]}" '?' '</group>' y
check "... who has no share either" grep -F "redis-server can't fail over" "$LAB_DIR/said"
check "... both host keys were shown" has_text "$key1" "$LAB_DIR/said"
check "... the service stays on server02" serves server02 server01
check "... the password is not shown or kept" not grep -rF "$password" "$LAB_DIR/said" "$(lab_disk server03)/etc/baton"
