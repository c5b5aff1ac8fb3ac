#!/bin/bash
# On the target of a move the unit waits for another unit, so its start stays in the job queue of systemd. Baton must
# cancel that job before it starts the service on server01 again.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
printf '[Service]\nType=oneshot\nExecStart=sleep 3600\n' | lab_write server02 /etc/systemd/system/needed.service
extend_unit server02 '[Unit]' Wants=needed.service After=needed.service
lab_guard "${LAB_QUICK[@]}" restarts=1 deadline=8
start_is_queued() { lab_on server02 systemctl list-jobs | grep records.service; }

lab_baton failover && wait_for start_is_queued || lab_broken "no start is queued on server02"
require "server01 serves again" wait_for lab_is_active server01
check "no start waits on server02" not start_is_queued
