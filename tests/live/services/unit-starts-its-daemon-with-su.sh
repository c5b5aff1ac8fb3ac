#!/bin/bash
# `su -` takes the daemon out of the unit's cgroup, and ExecStop only sends it a signal. The daemon closes its port, and
# writes for five more seconds. The lab checks that no other instance writes meanwhile.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
for server in "${LAB_SERVERS[@]}"; do
    lab_write "$server" /etc/systemd/system/records.service <<END
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/su - root -c "SHUTDOWN=5 $START_DAEMON"
ExecStop=/sbin/start-stop-daemon --stop --oknodo --pidfile /run/records.pid
END
    lab_on "$server" systemctl daemon-reload
done
lab_guard "${LAB_QUICK[@]}"

move_prints() { { lab_baton failover --wait 2>&1 || :; } | grep -F "$1"; }
check "the move names the process that is left" move_prints 'has closed port'
check "the client is served when it has ended" wait_for lab_served
