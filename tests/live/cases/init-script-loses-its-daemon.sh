#!/bin/bash
# The daemon of <commands init> is killed, and its unit stays "active (exited)". No probe notices that. For <unit>, see
# the DHCP server in ../stock.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
install_init_script() {
    lab_write "$1" /etc/init.d/legacy 755 <<END && lab_on "$1" systemctl daemon-reload
#!/bin/sh
case \$1 in
start) $START_DAEMON ;;
stop) start-stop-daemon --stop --retry 5 --pidfile /run/records.pid ;;
esac
END
}
lab_each install_init_script
element='<commands name="legacy" init="legacy"/>'
lab_configure_elements <<<"<resources><address ip='$LAB_FLOATING/24' interface='$LAB_INTERFACE'/>$element</resources>"
require "batond starts" lab_start_batond
require "the group is guarded" wait_for lab_all_well server01
require "the service answers" lab_await_write
lab_on server01 start-stop-daemon --stop --retry KILL/5 --pidfile /run/records.pid || lab_broken "can't kill the daemon"
check "Baton restarts the service" wait_for lab_log_has 'restart in place done'
check "server01 serves again" wait_for lab_served_by server01
