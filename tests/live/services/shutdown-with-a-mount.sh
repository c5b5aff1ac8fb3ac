#!/bin/bash
# The group has a mount unit, and the service leaves a process behind. At a clean shutdown that process must end
# before the file system is unmounted, and server02 must take over without a fence.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
install_mount() {
    printf '[Mount]\nWhat=data\nWhere=/srv/data\nType=tmpfs\n' | lab_write "$1" /etc/systemd/system/srv-data.mount
}
lab_each install_mount
# The leftover process's working directory keeps the file system busy.
extend_unit server01 WorkingDirectory=/srv/data KillMode=process 'ExecStartPost=setsid -f sleep 1000'
service_start() { lab_on "$1" systemctl start srv-data.mount records; }
lab_resource_xml() { echo "<unit name='srv-data.mount'/><unit name='records.service' port='7000' stop-timeout='3'/>"; }
SERVICE_SETTINGS=()
lab_guard "${LAB_QUICK[@]}"
require "server01 has its shutdown unit" wait_for lab_on server01 systemctl is-active baton-mail-shutdown

# The node must prove the stop by itself, so suspend batond to keep it from sending a stop.
kill -STOP "$LAB_BATOND"
lab_on server01 systemctl --no-block exit
check "server01 proves its stop" wait_for lab_on server01 test -e /run/baton-mail-shutdown/stopped
kill -CONT "$LAB_BATOND"
require "server01 shuts down" wait_for systemd_is_empty server01
lab_power_off server01
check "server02 takes over" wait_for lab_is_active server02
check "server02 has the mount" lab_on server02 findmnt /srv/data
