#!/bin/bash
# `baton new` probes a service where it listens: HAProxy on the floating address alone, and then nginx on another
# address of its server. With the argument "two-networks", the controller has no route to either.
# shellcheck disable=SC2016  # for the servers
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/common"
networks=${2:-one-network}
lab_enter systemd "$@"
[ "$networks" = one-network ] || lab_plug_clients
web_up

for server in "${LAB_NODES[@]}"; do ip netns exec "$server" sysctl -qw net.ipv4.ip_nonlocal_bind=1; done
on_both "printf '%s\n' 'frontend stats' 'bind *:8404' 'stats enable' 'frontend shop' 'bind $LAB_FLOATING:80' \
    'acl shop hdr(host) -i shop.test' \"http-request return content-type text/plain string \$(uname -n) if shop\" \
    >>/etc/haproxy/haproxy.cfg; systemctl start haproxy"
proxy=(--shape proxy --fence arp --unit haproxy --same-files none)
is_served_by() { [ "$(get -H 'Host: shop.test' "http://$LAB_FLOATING/")" = "$1" ]; }

check "the address may be on no server yet" plans 'port="80" listen="floating"/>' "${proxy[@]}"
on server01 "ip address add $LAB_FLOATING/24 dev $(lab_card server01)"
require "HAProxy is guarded" new "${proxy[@]}"
check "... without automatic failback" has_said 'name="failback"'
check "... and a ready standby" has_said 'shop is ready for a failover'
check "... under the site's name" has_said 'listen="floating" page="http://shop.test/"'
check "all is well" wait_for is_ok

on server01 'systemctl kill -s STOP haproxy'
check "a hung HAProxy is restarted" wait_for is_served_by server01
wait_for is_ok
pid=$(on server01 'systemctl show -p MainPID haproxy')
on server01 "ip address del $LAB_FLOATING/24 dev $(lab_card server01)"
check "a lost address is restored" wait_for is_served_by server01
check "... and HAProxy is left alone" on server01 "systemctl show -p MainPID haproxy | grep -x $pid"
wait_for is_ok
lab_power_off server01
check "the standby takes over" wait_for is_served_by server02
lab_boot server01
wait_for lab_status '.nodes[0].state == "Standby"'
require "the group is removed" lab_baton remove shop --yes
on_both 'systemctl --quiet disable --now haproxy'

# The port is none that Baton knows, so the wizard has to find its protocol.
LAB_GROUP=intranet
for server in "${LAB_NODES[@]}"; do
    address=$(lab_clients_address "$server")
    [ "$networks" != one-network ] || on "$server" "ip address add $address/24 dev $LAB_INTERFACE"
    lab_write "$server" /etc/nginx/sites-available/default <<<"server { listen $address:8123; return 200 ok; }"
done
on server01 'systemctl start nginx'
require "nginx on another address of its server is guarded" new --unit nginx --address none --same-files none --no-observe
check "... by a probe on that server" has_said 'port="8123" listen="local" expect="HTTP/"/>'
check "... which passes" wait_for lab_status '.nodes[0].probes[] | select(.name == "service") | .status == "ok"'
on server01 'pkill -STOP -P "$(cat /run/nginx.pid)"'
check "hung workers are noticed" wait_for eval 'lab_log | grep "intranet.*service failed"'
