#!/bin/bash
# The group has no floating address, and systemd restarts its unit for ever. The service dies on server01 and can't
# start there any more. Baton must stop the unit and start it on server02.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
# The client needs the floating address, so the unit adds and announces the address itself.
address="$LAB_FLOATING/24 dev $LAB_INTERFACE"
lab_each extend_unit Restart=on-failure RestartSec=5 "ExecStartPost=-ip address add $address" \
    "ExecStartPost=-arping -q -U -c 1 -I $LAB_INTERFACE $LAB_FLOATING" "ExecStopPost=-ip address del $address"
lab_serve_on() { service_start "$1"; }
LAB_INTERFACE='' lab_guard "${LAB_QUICK[@]}"

lab_on server01 rm /opt/record-server
lab_kill_service server01
check "server02 takes over" wait_for lab_is_active server02
