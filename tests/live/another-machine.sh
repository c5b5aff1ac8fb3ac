#!/bin/bash
# Another machine answers as server01, while the old one goes on serving unseen: the address in the
# configuration was changed, by a reload or beside a restart. Nothing is started beside it, and it can be
# put right.
#
#   another-machine.sh BUILD_DIRECTORY
# shellcheck disable=SC2119
set -u

LAB_BUILD=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../able" namespaces jq postfix dovecot sshd
# shellcheck source=tests/live/lab
. "$(dirname "$0")/lab"
# shellcheck source=tests/live/lab-baton
. "$(dirname "$0")/lab-baton"
machines=(server01 server02 spare) passed=0
eval "$(declare -f lab_address | sed 's/^lab_address/address_of/')"
lab_address() { if [ "$1" = spare ]; then echo "$LAB_NET.13"; else address_of "$1"; fi; }

end() {
    LAB_SERVERS=("${machines[@]}")
    lab_down
}
trap end EXIT
trap 'exit 130' INT TERM

ok() { # WHAT COMMAND…
    local what=$1
    shift
    if ! "$@"; then
        echo "FAILED: $what" >&2
        tail -n 40 "$LAB_DIR/monitor/batond.log" >&2
        lab_baton status >&2
        echo "$passed passed, 1 failed"
        exit 1
    fi
    passed=$((passed + 1))
}

within() { # SECONDS COMMAND…
    local until=$((SECONDS + $1))
    shift
    while ! "$@"; do
        [ $SECONDS -lt $until ] || return 1
        sleep 0.1
    done
}

have_address() { # NAME…: these, and no others
    local host has=''
    for host in "${machines[@]}"; do
        ! ip -n "$(lab_ns "$host")" -o address show to "$LAB_FLOATING" | grep -q . || has+=" $host"
    done
    [ "$has" = "${1:+ }$*" ]
}

server01_is_at() { sed -i "/<node name=\"server01\"/s/address=\"[^\"]*\"/address=\"$(lab_address "$1")\"/" "$LAB_DIR/monitor/baton.xml"; }
is_told() { grep -q "$1" "$LAB_DIR/monitor/batond.log"; }

LAB_SERVERS=("${machines[@]}")
lab_up || exit 1
for host in "${machines[@]}"; do
    lab_boot "$host" && lab_mail_start "$host" >/dev/null 2>&1 || exit 1
done
LAB_SERVERS=(server01 server02)
lab_baton_configure failback=false || exit 1
sed -i 's,<marks directory=.*/>,<marks directory="/run/baton-marks"/>,' "$LAB_DIR/monitor/baton.xml" # each its own
ip -n "$(lab_ns server01)" address add "$LAB_FLOATING/$LAB_PREFIX_LEN" dev "$LAB_INTERFACE"
lab_baton_start && lab_wait_holder server01 40 || exit 1
told() { lab_on "$1" test -s "/run/baton-marks/mail@$1"; }
ok "server01 remembers its epoch" within 60 told server01

server01_is_at spare
reloads() { lab_baton reload >"$LAB_DIR/said" 2>&1; }
! reloads
ok "a reload is refused while server01 serves" grep -q "now names another machine" "$LAB_DIR/said"

lab_baton_stop
lab_baton_start
ok "after a restart a person is told" within 60 is_told "server01: another machine answers under this name"
ok "and how to go on" is_told "baton confirm-out mail server01 --reason"
starts() { lab_baton failover mail --to server02 --wait >"$LAB_DIR/said" 2>&1; }
! starts
ok "nothing is started beside the old one" have_address server01

server01_is_at server01
ok "the right address is taken by a reload" reloads
ok "and the old machine is known again" within 60 is_told "server01: the old machine answers again"
ok "server01 is the holder" lab_wait_holder server01 40
ok "it has served all the time" have_address server01

ok "the service moves away" starts
server01_is_at spare
ok "a server that was seen stopped may be replaced" reloads
ok "it can be moved back" within 60 lab_baton failback mail --wait
ok "the service comes back to the new machine, and to no other" within 60 have_address spare
echo "$passed passed, 0 failed"
