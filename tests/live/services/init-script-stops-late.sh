#!/bin/bash
# An init script's stop only sends a signal, and the service keeps writing for a while. On a node with systemd, the
# processes are in the unit that was generated for the script. No other server may start until they have exited.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
for server in server01 server02; do
    lab_write $server /etc/init.d/legacy 755 <<END
#!/bin/sh
case \$1 in
start) SHUTDOWN=600 $START_DAEMON ;;
stop) start-stop-daemon --stop --oknodo --pidfile /run/records.pid ;;
status) systemctl is-active legacy ;; # as /lib/lsb/init-functions does
esac
END
    lab_on $server systemctl daemon-reload
done
lab_group_xml "${LAB_QUICK[@]}" |
    sed 's/unit name="records.service"/commands name="legacy" init="legacy" stop-timeout="5"/' | lab_configure_groups
require "batond starts" lab_start_batond
require "server01 is active" wait_for lab_all_well server01

check "the service moves" lab_baton failover --wait
check "server02 serves" wait_for lab_is_active server02
