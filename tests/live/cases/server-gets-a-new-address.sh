#!/bin/bash
# The servers of a group from `baton new` get new addresses while one of them serves. Other machines are refused, also a
# clone with the same host key.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
LAB_NO_HARM=
lab_enter systemd "$@"
lab_load manual
LAB_SERVERS+=(server04)
lab_up records
lab_install_baton server03 && manual_allow_ssh server03 && service_start server01 || lab_broken "can't install Baton"
require "the wizard sets the group up" manual_baton new mail --servers "$(lab_address server01),$(lab_address server02)" \
    --user admin --unit records --address "$LAB_FLOATING" --share "$LAB_SHARE" --take-over --no-observe
require "server01 serves" settles_on server01
invocation=$(on server01 'systemctl show -p InvocationID records')

add_address() { on "$1" "ip address add $LAB_NET.$2/24 dev $LAB_INTERFACE"; }
drop_address() { on "$1" "ip address del $LAB_NET.$2/24 dev $LAB_INTERFACE"; }
edit() { on server03 "sed -i '/<node name=\"$1\"/s/address=\"[^\"]*\"/address=\"$LAB_NET.$2\"/' /etc/baton/baton.xml"; }
is_at() {
    lab_status "any(.nodes[]; .name == \"$1\" and .address == \"$LAB_NET.$2\" and .status_age_ms < 3000)" &&
        is_settled server01 && lab_status 'all(.nodes[]; .status != "unknown" and (.replaced | not))'
}
is_silent() { lab_status '.nodes[0].status == "unknown"'; }
for host in server01 server02; do
    ip netns exec $host sysctl -qw "net.ipv4.conf.$LAB_INTERFACE.promote_secondaries=1"
done

edit server01 14
check "a machine with another host key is refused" not lab_baton reload
check "the refusal gives the reason" output_has "now names another machine"
check "its key is not trusted" not on server03 "grep -F $LAB_NET.14 /etc/baton/*.known_hosts"
for file in /etc/ssh/ssh_host_ed25519_key{,.pub} "$(on server01 'echo ~root/.ssh/authorized_keys')"; do
    on server01 "cat $file" | lab_on server04 sh -c "cat >$file"
done
on server04 'systemctl restart ssh'
check "a clone is refused" not lab_baton reload
check "the refusal names the boot ID" output_has "boot ID"

add_address server01 61 && edit server01 61
check "SIGHUP can't add the host key" on server03 'systemctl kill --kill-who=main -s HUP batond'
check "its refusal names the command" wait_for lab_log_has "baton replace server01 $LAB_NET.61"
check "a reload accepts a new address beside the old one" lab_baton reload
drop_address server01 11
check "server01 is well there" wait_for is_at server01 61

add_address server01 62 && drop_address server01 61
require "server01 is missed" wait_for is_silent
check "baton replace accepts a new address without the old one" lab_baton replace server01 "$LAB_NET.62" --yes
check "server01 is well there" wait_for is_at server01 62

add_address server01 63 && drop_address server01 62
on server03 'systemctl restart batond' && edit server01 63
check "a reload accepts it from a batond that has never reached the server" wait_for lab_baton reload
check "server01 is well there" wait_for is_at server01 63

add_address server02 71
check "baton replace accepts a standby's new address beside the old one" lab_baton replace server02 "$LAB_NET.71" --yes
drop_address server02 12
check "server02 is well there" wait_for is_at server02 71
add_address server02 72 && drop_address server02 71 && edit server02 72
check "a reload accepts a standby's new address" lab_baton reload
check "server02 is well there" wait_for is_at server02 72

on server03 "ip address add 10.79.0.13/24 dev $LAB_INTERFACE" && on server02 "ip address add 10.79.0.12/24 dev $LAB_INTERFACE"
check "in another network, Baton's key is admitted from the controller's address there" \
    lab_baton replace server02 10.79.0.12 --yes
check "the server can return" lab_baton replace server02 "$LAB_NET.72" --yes

on server03 'systemctl restart batond'
check "the servers are known after a restart" wait_for is_at server01 63
check "none was taken for another machine" not lab_log_has "fencing token is not found\|the original machine"
check "the service was never restarted" still_prints "$invocation" on server01 'systemctl show -p InvocationID records'
check "the service moves" lab_baton failover mail --wait
check "server02 serves" settles_on server02
