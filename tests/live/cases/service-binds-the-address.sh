#!/bin/bash
# The service listens on the floating address only, so it can start only on a server that has the address. A planned
# move must add the address first.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_each extend_unit "Environment=BIND=$LAB_FLOATING"
# No port is probed: the service does not listen on the server's own address.
# shellcheck disable=SC2034  # for the lab
SERVICE_SETTINGS=(unit=records.service)
lab_serve_on() { lab_on "$1" ip address add "$LAB_FLOATING/24" dev $LAB_INTERFACE && service_start "$1"; }
lab_guard "${LAB_QUICK[@]}" start_attempts=1

require "a planned move succeeds" lab_baton failover --wait
check "server02 serves" wait_for lab_is_active server02
