#!/bin/bash
# A guarded unit may stay enabled. When it loses its drop-in, a standby's next boot must not start it.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
postgresql_up
unit=${SERVICE_UNITS[0]} config=$LAB_DIR/controller/baton.xml
is_released() { on "$1" "test ! -e $DROP_INS/worker.service.d"; }
starts_at_boot() { on "$1" "systemctl list-dependencies --all --plain multi-user.target | grep -F $unit"; }

# As in Debian's default, a generator enables the cluster, and `systemctl disable` has no effect on it.
lab_each on "echo auto >/etc/postgresql/$POSTGRESQL_VERSION/lab/start.conf
    printf '[Service]\nExecStart=sleep 999\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/worker.service
    systemctl --quiet unmask postgresql
    systemctl --quiet enable postgresql worker"
guard_resources "<unit name='$unit' port='5432'/><unit name='worker.service'/>"
require "the standby's cluster is enabled" starts_at_boot server02

sed -i "s,<unit name='worker.service'/>,," "$config"
require "a reload removes a unit" lab_baton reload
require "the group moves" lab_ask lab_baton failover --wait
for host in server01 server02; do
    check "$host releases the removed unit" wait_for is_released $host
    check "... and disables it" not on $host 'systemctl is-enabled worker'
done
check "the umbrella reloads the new owner's cluster" on server02 'systemctl reload postgresql'
on server02 'systemctl --quiet disable postgresql'

lab_stop_batond
check "the group is removed" lab_on controller "$LAB_BUILD/core/programs/batond/batond" --config "$config" --release
check "the owner's cluster starts at boot" starts_at_boot server02
lab_power_off server01 && lab_boot server01
check "the standby's cluster does not" not starts_at_boot server01
check "... and has not started" not on server01 "systemctl is-system-running --wait || :; systemctl is-active $unit"
lab_start_batond
check "a cluster that is guarded again starts with its umbrella again" wait_for starts_at_boot server01
