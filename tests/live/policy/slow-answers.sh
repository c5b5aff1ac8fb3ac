#!/bin/bash
# During its backup the active node answers only after two seconds, which is twice the probe's timeout. Clients wait
# that long. The service must not be restarted, moved or fenced.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}" timeout=1 fence=hook restarts=1

began=$EPOCHREALTIME
lab_on server01 touch /run/records-busy
require "the service is slow" not lab_on client timeout 1.5 bash -c "head -n 1 </dev/tcp/$LAB_FLOATING/$SERVICE_PORT"
check "server01 stays active" not wait_for 25 not lab_is_in_state server01 Active
lab_on server01 rm /run/records-busy
check "the service was not touched" lab_untouched_since "$began"
check "the service was started only once" started_once
