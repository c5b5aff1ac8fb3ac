#!/bin/bash
# The target of a planned move loses the share, while its start waits in systemd's queue as it would for a mount.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
printf '[Service]\nType=oneshot\nExecStart=sleep 3600\n' | lab_write server02 /etc/systemd/system/needed.service
extend_unit server02 '[Unit]' Wants=needed.service After=needed.service
lab_guard
lab_event asked
lab_baton failover >/dev/null
require "the start is queued" wait_for on server02 'systemctl list-jobs | grep records.service'
lab_event asked-end
on server02 "mount -t tmpfs -o ro none $LAB_SHARE"
check "server01 serves again" timed 55 "a start without the share is given up" lab_await_write
check "the log names the requirement" lab_log_has 'the requirement share has failed on server02'
