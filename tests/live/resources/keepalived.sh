#!/bin/bash
# Tests a typical keepalived use case: 64 addresses, one with a label, in front of a service that runs on both servers,
# with each kind of requirement, and hooks on the nodes.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load services/records
SERVICE_STANDBY=hot
service_writers() { :; } # The service runs on both servers.
lab_machines
prepare() { # SERVER
    service_install "$1" && service_start "$1" &&
        lab_on "$1" sh -ec 'ip link add bt1 up type veth peer name bt2; ip link set bt2 up; : >/run/well'
}
lab_each prepare || lab_broken "can't prepare the servers"
lab_start_client

log='echo $BATON_EVENT $BATON_NODE $(ip -o address show to '$LAB_FLOATING' | wc -l) >>'$LAB_SHARE/hooks
lab_configure_elements every=0.5 timeout=3 settle=1 failback=false fence=arp "on_gain=$log" "on_loss=$log; test -e /run/well" <<END
<require port="$SERVICE_PORT" expect="220"/>
<require name="well" command="test -e /run/well"/>
<require link="bt1"/>
<resources>
  <address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE" label="$LAB_INTERFACE:front"/>
  <address ip="$(seq -f "$LAB_NET.%g/32" 101 163 | xargs)" interface="$LAB_INTERFACE"/>
</resources>
END
count_addresses() { lab_on "$1" ip -o address | grep -c "inet $LAB_NET.1[0-9][0-9]/"; }
has_all() { wait_for lab_is_active "$1" && [ "$(count_addresses "$1") $(count_addresses "$2")" = '64 0' ]; }
hooks_were() { [ "$(xargs <"$LAB_DIR/share/hooks")" = "$1" ] || { cat "$LAB_DIR/share/hooks" && false; }; }
has_hooks() { wait_for hooks_were "$1" && : >"$LAB_DIR/share/hooks"; }

# Baton calls the service DOWN while a requirement fails, so the fault must be real for the client too.
block_client() { lab_on "$1" ip rule "$2" to "$(lab_address client)" sport "$SERVICE_PORT" prohibit; } # SERVER add|del
break_server() { lab_on "$1" rm /run/well && block_client "$1" add; }
repair_server() { block_client "$1" del && lab_on "$1" touch /run/well; }

# Each address is a step of its own, so the duration of a move depends on the machine's load. Baton's reaction is
# therefore timed by the first address that moves.
has_lost_an_address() { [ "$(count_addresses "$1")" -lt 64 ]; }

check "preflight passes" lab_preflight_passes
require "batond starts" lab_start_batond
require "server01 gets all addresses" has_all server01 server02
check "... with the label" lab_on server01 sh -c "ip -o address show label $LAB_INTERFACE:front | grep $LAB_FLOATING/"
check "... and only its hook runs, after the addresses are added" has_hooks 'gain server01 1'

is_not_ready() { # TITLE BREAK_COMMAND REPAIR_COMMAND
    wait_for lab_all_well server01 && lab_on server02 sh -c "$2"
    check "a standby is not ready if $1" wait_for lab_is_in_state server02 Degraded
    check "... the headline does not call it ready" not lab_headline_has 'server02 is ready'
    check "... and a move to it is refused" not lab_baton failover --wait
    lab_on server02 sh -c "$3"
}
is_not_ready "its service is dead" 'systemctl stop records' 'systemctl start records'
is_not_ready "the command fails" 'rm /run/well' ': >/run/well'
is_not_ready "a link has no carrier" 'ip link set bt2 down' 'ip link set bt2 up'
require "server02 is ready again" wait_for lab_all_well server01

break_server server01 || exit 2
require "the addresses leave a node on which the command fails" has_all server02 server01
check "... the hooks run in their order, and the failure of one stops nothing" has_hooks 'loss server01 0 gain server02 1'
check "... but is reported" lab_log_has 'on_loss has exited with 1'
repair_server server01
require "server01 is ready again" wait_for lab_all_well server02

lab_stop_batond
require "batond starts again" lab_start_batond
require "... and finds all well" wait_for lab_all_well server02
check "... no hook runs twice" has_hooks ''

# With this fence an unplugged server may keep the addresses. TCP backs off during a long cut.
lab_event by-hand server01
lab_cut server02
require "an unplugged server is replaced" wait_for lab_has_address server01
require "... completely" wait_for lab_is_active server01
lab_event by-hand-end server01
wait_for lab_status 'any(.nodes[]; .name == "server02" and any(.probes[]; .name == "ssh" and .run > 15))'
lab_reconnect
check "server02 loses the addresses when it is reconnected" \
    timed 10 "a reconnected server loses its addresses" wait_for has_lost_an_address server02
check "... all of them" has_all server01 server02
check "... and its hook runs then" has_hooks 'gain server01 1 loss server02 0'
require "all is well" wait_for lab_all_well server01

# The standby fails first, or a move could begin between the two faults.
break_server server02
require "the requirement fails on the standby" wait_for lab_is_in_state server02 Degraded
break_server server01
require "... and on the active node" wait_for lab_is_in_state server01 Degraded
check "the addresses stay while a requirement fails on all nodes" not has_lost_an_address server01
repair_server server02
check "... and move to the first node that recovers" \
    timed 10 "addresses move to a node that recovers" wait_for has_lost_an_address server01
check "... all of them" has_all server02 server01
