#!/bin/bash
# A standby loses the link of the floating address, and a server that refuses the login is added by a reload.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
LAB_SERVERS+=(server03) LAB_NODES=(server01 server02) LAB_NO_HARM=''
lab_up records
for host in "${LAB_SERVERS[@]}"; do
    ip netns exec "$host" sysctl -qw net.ipv4.conf.all.{arp_ignore=1,arp_announce=2} &&
        ip link add "$host-2" type veth peer name clients0 netns "$host" && ip link set "$host-2" master switch up &&
        ip -n "$host" link set clients0 up || lab_broken "can't add the interface"
done
LAB_INTERFACE=clients0
lab_guard

ip link set server02-2 down
check "the dead link is named" wait_for lab_headline_has "link of clients0 is down"
check "a move is refused" not lab_baton failover --wait
ip link set server02-2 up
check "the repair is noticed" wait_for lab_headline_has 'server02 is ready'
check "the service was left alone" started_once

sed -i "/^$(lab_address server03),/d" "$LAB_DIR/controller/known_hosts"
LAB_NODES=() && lab_configure
require "a reload adds a server" lab_baton reload
check "the error is named" wait_for lab_headline_has 'runs on server01.*host key of server03 is not known'
lab_kill_service server01
check "the new server may run the service, so a restart waits" wait_for lab_headline_has 'whether the service runs on server03'
require "... for the operator's word" lab_baton confirm-stopped "$LAB_GROUP" server03 --reason "it is new"
check "... and no longer" wait_for lab_is_active server01
LAB_NODES=(server02 server03) && lab_configure
check "the active node can't be removed" not lab_baton reload
