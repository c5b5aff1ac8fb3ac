#!/bin/bash
# The active node loses power while its service holds a lock on NFS. The file server keeps a dead client's locks and
# delegations until its 90 s lease expires, so the next start has to wait. Baton must let that start finish.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
lock_at_start() { # SERVER SECONDS_OF_RECOVERY
    lab_write "$1" /etc/systemd/system/records.service.d/lock.conf <<END && lab_on "$1" systemctl daemon-reload
[Service]
ExecStart=
ExecStart=flock --no-fork $LAB_SHARE/lock /opt/record-server $SERVICE_PORT $LAB_SHARE
Environment=RECOVERY=$2
TimeoutStartSec=300
END
}
lock_at_start server01 0 && lock_at_start server02 30 || lab_broken "can't change the unit"
lab_guard "${LAB_SLOW_GUEST[@]}" fence=hook
require "the client writes" wait_for lab_client_writes

lab_power_off server01
was_stopped() { lab_on server02 journalctl --quiet --unit records | grep -E 'Stopp(ing|ed)'; }
has_given_up() { lab_log_has event=failed || lab_is_off server02; }
start_has_ended() { lab_served_by server02 || has_given_up; }
require "server02 starts the service" wait_for 300 start_has_ended
require "Baton lets the start wait for the file server" not has_given_up
check "the service was never stopped" not was_stopped
check "server02 is active" wait_for lab_is_active server02
check "the client writes" wait_for lab_client_writes
