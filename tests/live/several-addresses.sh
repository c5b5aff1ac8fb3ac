#!/bin/bash
# One group with two IPv4 addresses and an IPv6 one, on real servers that are entered by ssh.
#
#   several-addresses.sh BUILD_DIRECTORY
# shellcheck disable=SC2119
set -u

LAB_BUILD=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../able" namespaces jq postfix dovecot sshd
# shellcheck source=tests/live/lab
. "$(dirname "$0")/lab"
# shellcheck source=tests/live/lab-baton
. "$(dirname "$0")/lab-baton"
second=$LAB_NET.101 six=fd77::100 passed=0
all="$LAB_FLOATING $second $six"
trap lab_down EXIT
trap 'exit 130' INT TERM

ok() { # WHAT COMMAND…
    local what=$1
    shift
    if ! "$@"; then
        echo "FAILED: $what" >&2
        tail -n 40 "$LAB_DIR/monitor/batond.log" "$LAB_DIR/said" >&2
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

address() { ip -n "$(lab_ns "$1")" address "${@:2}" dev "$LAB_INTERFACE"; } # HOST WORDS…
has() {                                                                     # HOST ADDRESSES: these, and no others
    local ip found=''
    for ip in $all; do
        [ -z "$(address "$1" show to "$ip")" ] || found+=" $ip"
    done
    [ "${found# }" = "$2" ]
}
card() { ip -n "$(lab_ns "$1")" -j link show "$LAB_INTERFACE" | jq -r '.[0].address'; }
client_knows() { # HOST: has all addresses, by the client's table of neighbours
    local ip
    for ip in $all; do
        ip -n "$(lab_ns client)" neighbour show to "$ip" | grep -q "$(card "$1")" || return 1
    done
}
greet() { # HOST: at all addresses
    local ip
    for ip in $all; do
        lab_net client timeout 3 bash -c "head -n 1 </dev/tcp/$ip/25" 2>/dev/null | grep -q "^220 $1" || return 1
    done
}
addresses_are() { sed -i "s,<address ip=\"[^\"]*\",<address ip=\"$1\"," "$LAB_DIR/monitor/baton.xml"; }
is_told() { grep -qi "$1" "$LAB_DIR/monitor/batond.log"; }
is_not_told() { ! is_told "$1"; }
baton() { lab_baton "$@" >"$LAB_DIR/said" 2>&1; }
json_says() { baton status --json && jq -e ".groups[0] | $1" "$LAB_DIR/said" >/dev/null; }
preflight_says() {
    lab_net monitor "$LAB_BUILD/tools/baton/baton" preflight --config "$LAB_DIR/monitor/baton.xml" >"$LAB_DIR/said" 2>&1
    grep -q "$1" "$LAB_DIR/said"
}

lab_up || exit 1
for host in monitor "${LAB_SERVERS[@]}" client; do
    if [[ $host == server* ]]; then
        sed -i 's/^inet_protocols.*/inet_protocols = all/' "$LAB_DIR/$host/etc/postfix/main.cf"
        lab_boot "$host" && lab_mail_start "$host" >/dev/null 2>&1 || exit 1
    fi
    own=$(lab_address "$host")
    address "$host" add "fd77::${own##*.}/64" && address "$host" add "fe80::${own##*.}/64" || exit 1
done
lab_baton_configure failback=false every=0.5 timeout=2 deadline=5 look_deadline=5 || exit 1
addresses_are "$LAB_FLOATING/24 $six/64"
lab_baton_start && lab_wait_holder server01 40 || exit 1
ok "the first start adds both families" has server01 "$LAB_FLOATING $six"

addresses_are "$LAB_FLOATING/24 $second/24"
! baton reload
ok "a reload that drops one is refused" grep -q "$six/64 would stay up" "$LAB_DIR/said"
addresses_are "$LAB_FLOATING/24 $second/24 $six/64"
ok "a reload that adds one is taken" baton reload
ok "and the holder gets it" within 30 has server01 "$all"
ok "the status has all" json_says ".addresses == [\"$LAB_FLOATING/24\", \"$second/24\", \"$six/64\"]"
ok "and those of the servers" json_says "[.nodes[].address] == [\"$LAB_NET.11\", \"$LAB_NET.12\"]"
ok "the service answers at each" within 10 greet server01
ok "the holder is well" lab_wait_holder server01 30

ok "it moves" baton failover mail --to server02 --wait
ok "all have gone" has server01 ""
ok "all have come" has server02 "$all"
ok "each is announced: the client knows it without asking" within 5 client_knows server02
ok "the service answers at each" greet server02
ok "each is probed" within 20 json_says '[.nodes[1].probes[] | select(.name | test("^address[23]$")).status] == ["ok", "ok"]'
ok "the holder does not take itself for another machine" is_not_told "too: remove the address"

address server02 del "$six/64"
ok "a lost one is put back" within 20 has server02 "$all"
address server01 add "$second/24"
ok "one on the standby is taken away" within 20 has server01 ""

address client add "$second/24" && address client add "$six/64"
ok "another machine with the second is told" within 30 is_told "$(card client) has $second, too"
ok "and one with the IPv6 address" within 30 is_told "$(card client) has $six, too"
address client del "$second/24" && address client del "$six/64"
ok "nothing has moved for that" lab_wait_holder server02 30

lab_net server01 sh -c "echo 1 >/proc/sys/net/ipv6/conf/$LAB_INTERFACE/disable_ipv6"
ok "preflight finds a server without IPv6" preflight_says "IPv6 is off on $LAB_INTERFACE"
echo "$passed passed, 0 failed"
