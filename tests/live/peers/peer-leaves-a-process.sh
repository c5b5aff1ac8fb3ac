#!/bin/bash
# The unit of the active peer has KillMode=process, so its stop leaves a worker behind. Then batond hangs. The guardian
# is not root, and must end the worker before the other peer starts.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_load peers
# shellcheck disable=SC2034  # for the lab
LAB_NODES=(server01 server02) PEERS_MEMBERS=(server03)
lab_up records
extend_unit server01 KillMode=process NotifyAccess=all ExecStart= \
    "ExecStart=/bin/sh -c '/opt/record-server $SERVICE_PORT $LAB_SHARE & wait'"
peers_guard "${LAB_QUICK[@]}"

peers_signal STOP server01 batond
# The restarted guardian must enforce the deadline without receiving it from batond.
peers_signal KILL server01 baton-guardian
LAB_AT=server02
check "server02 takes over" wait_for 60 lab_is_active server02
