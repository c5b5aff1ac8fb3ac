#!/bin/bash
# A group with two IPv4 addresses and an IPv6 one. The second is the first address of its subnet on the server.
# The servers have ip_nonlocal_bind, no promote_secondaries, and an arping that only fails.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
second=10.77.1.100 foreign=10.77.1.101 six=fd77::100
all="$LAB_FLOATING $second $six"

address() { lab_on "$1" ip address "${@:2}" dev $LAB_INTERFACE; } # HOST ARGUMENT…
has() {                                                           # SERVER "ADDRESS…": exactly these group addresses
    local ip found=''
    for ip in $all; do ! lab_has_address "$1" "$ip" || found+=" $ip"; done
    [ "${found# }" = "$2" ]
}
set_sysctl() { ip netns exec "$1" sysctl -qw "${@:2}"; } # SERVER NAME=VALUE…; /proc/sys is read-only in a container
mac() { lab_on "$1" ip -j link show $LAB_INTERFACE | jq -r '.[0].address'; }
for_all() { for ip in $all; do "$@" "$ip" || return; done; }
client_sends_to() { lab_on client ip neighbour show to "$2" | has_text "$(mac "$1")" /dev/stdin; }
greets() { lab_on client timeout 3 bash -c "head -n 1 </dev/tcp/$2/$SERVICE_PORT" | grep "^220 $1"; }
has_own_source() { lab_on "$1" ip route get fd77::101 | grep "src fd77::1${1#server0} "; }
configure() { # "ADDRESS/LENGTH…"
    lab_group_xml "${LAB_QUICK[@]}" every=1 share_every=2 | sed "s,<address ip=\"[^\"]*\",<address ip=\"$1\"," |
        lab_configure_groups
}
prepare() { # SERVER
    lab_write "$1" /usr/local/sbin/arping 755 <<<$'#!/bin/sh\nexit 1' &&
        set_sysctl "$1" net.ipv{4,6}.ip_nonlocal_bind=1 net.ipv4.conf.{all,$LAB_INTERFACE}.promote_secondaries=0 &&
        address "$1" add "fd77::1${1#server0}/64" nodad
}

lab_up records
lab_each prepare && address controller add fd77::1/64 nodad && address controller add 10.77.1.1/24 &&
    address client add fd77::50/64 nodad && address client add 10.77.1.50/24 && lab_serve_on server01 &&
    address server01 add $six/64 nodad && configure "$LAB_FLOATING/24 $six/64" || lab_broken "can't prepare the hosts"
require "batond starts" lab_start_batond
require "server01 is active" wait_for lab_all_well server01
check "an adopted IPv6 address is no longer the source address" wait_for has_own_source server01

configure "$LAB_FLOATING/24 $second/24"
require "a reload that replaces an address is accepted" lab_baton reload
check "the replacement waits for the next move" wait_for lab_log_has "$six keeps its previous configuration"
check "the active node keeps the old address" has server01 "$LAB_FLOATING $six"
configure "$LAB_FLOATING/24 $second/24 $six/64"
require "a reload that adds an address is accepted" lab_baton reload
require "the active node gets the added address" wait_for has server01 "$all"
check "the status lists all floating addresses" lab_status ".addresses == [\"$LAB_FLOATING/24\", \"$second/24\", \"$six/64\"]"
check "the status lists the servers' addresses" lab_status "[.nodes[].address] == [\"$LAB_NET.11\", \"$LAB_NET.12\"]"
check "the service answers at each address" wait_for for_all greets server01

address server01 add $foreign/24
require "the group is ready" wait_for lab_all_well server01
require "the service moves" lab_baton failover mail --wait
check "all addresses are removed from server01" has server01 ""
check "another address in the subnet has stayed" lab_has_address server01 $foreign
check "all addresses are added on server02" has server02 "$all"
check "each address is announced" wait_for for_all client_sends_to server02
check "the service answers at each address after the move" for_all greets server02
check "the IPv6 address is not the source" has_own_source server02
check "each address is probed" wait_for lab_status '[.nodes[1].probes[] | select(.name | test("^address[23]$")).status] == ["ok", "ok"]'
check "no conflict was reported" not lab_log_has "also has the address"

address server02 del $six/64
check "a lost address is put back" wait_for has server02 "$all"
lab_by_hand server01 ip address add $second/24 dev $LAB_INTERFACE
check "a floating address on the standby is removed" wait_for has server01 ""

address client add $second/24 && address client add $six/64 nodad preferred_lft 0
check "another machine with the second address is reported" \
    wait_for lab_log_has "$(mac client) also has the address $second"
check "another machine with the IPv6 address is reported" \
    wait_for lab_log_has "$(mac client) also has the address $six"
address client del $second/24 && address client del $six/64
check "the address conflicts have caused no move" wait_for lab_is_active server02

set_sysctl server01 net.ipv6.conf.$LAB_INTERFACE.disable_ipv6=1
check "preflight fails" not lab_baton preflight mail --config "$LAB_DIR/controller/baton.xml"
check "preflight reports that a server has no IPv6" output_has "IPv6 is off on $LAB_INTERFACE"
