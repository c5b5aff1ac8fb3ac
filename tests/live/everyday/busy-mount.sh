#!/bin/bash
# A planned move of a group with a fence, while somebody's shell is in its mount.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
mkdir "$LAB_DIR/files" && lab_make_loop_disk "$LAB_DIR/files" && lab_each lab_add_loop_disk /opt/disk0 || exit 2
lab_each on "printf '[Mount]\nWhat=/opt/disk0\nWhere=/srv/data\nType=ext4\n' >/etc/systemd/system/srv-data.mount"
guard_resources "<unit name='srv-data.mount'/><unit name='records.service' port='7000'/>"
on server01 'systemd-run --quiet --unit shell --service-type=exec sh -c "cd /srv/data; exec sleep 999"'

check "the move is cancelled" lab_ask not lab_baton failover --wait
check "the message names the process" output_has '(sleep)'
check "server01 serves again" timed 15 "a service with a busy mount is restarted" settles_on server01
on server01 'systemctl stop shell'
check "without that process, the move works" lab_ask lab_baton failover --wait
