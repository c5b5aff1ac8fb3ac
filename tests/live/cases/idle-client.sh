#!/bin/bash
# A client waits on an open connection, as in IMAP IDLE. A planned move must close that connection, so that the client
# can reconnect.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
extend_unit server01 Environment=IDLE=3600
lab_guard "${LAB_QUICK[@]}"

lab_exec client bash -c "exec cat </dev/tcp/$LAB_FLOATING/$SERVICE_PORT" >"$LAB_DIR/greeting" &
idle=$!
wait_for grep server01 "$LAB_DIR/greeting" || lab_broken "the idle client is not greeted"
lab_baton failover --wait || lab_broken "the move fails"
check "the idle client's connection ends" wait_for not kill -0 $idle
