#!/bin/bash
# The active node shuts down slowly, and there is no fence. systemd stops the service at once, so Baton tries a restart
# in place. The node reports its shutdown during that restart, and the report must still prove the stop.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
# With the default of three attempts, the restart could give up before the node reports its shutdown.
lab_configure_elements settle=1 failback=false start_attempts=30 <<END
<resources><address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/><unit name="records" port="$SERVICE_PORT"/></resources>
END
unit=baton-$LAB_GROUP-shutdown.service
require "batond starts" lab_start_batond
require "the service starts on server01" wait_for lab_all_well server01
require "server01 is prepared for a shutdown" wait_for lab_on server01 systemctl is-active "$unit"

lab_on server01 systemd-run --quiet --unit slow --property After="$unit" \
    --property ExecStop='sh -c "until [ -e /run/go-on ]; do sleep 0.05; done"' sleep infinity
starts=$(lab_log | grep -c 'text="start records on server01"')
restarts() { [ "$(lab_log | grep -c 'text="start records on server01"')" -gt "$starts" ]; }
lab_on server01 systemctl --no-block exit
require "Baton tries a restart in place" wait_for restarts
lab_on server01 touch /run/go-on
check "the shutdown ends the restart" wait_for lab_log_has 'restart in place failed: the node is shutting down'
check "server02 takes over while server01 is off" wait_for lab_is_active server02
