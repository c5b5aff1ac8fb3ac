#!/bin/bash
# After an update the standby's interface has another name. The server is reachable, but can't take the floating
# address. A planned move must be refused before the service is stopped.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}" start_attempts=1

lab_on server02 ip -batch - <<<"link set $LAB_INTERFACE down
link set $LAB_INTERFACE name bt9 up" || lab_broken "can't rename the interface"
check "server02 is no longer healthy" \
    wait_for lab_status 'any(.nodes[]; .name == "server02" and .healthy != "yes")'
try_to_move
check "the service was not interrupted" started_once
