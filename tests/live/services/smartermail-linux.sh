#!/bin/bash
# Tests batond with policies/smartermail-linux.lua: a planned move, and the loss of the service, the share and the
# power.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up smartermail
log_systemctl() {
    lab_write "$1" /usr/local/bin/systemctl 755 <<'END'
#!/bin/sh
[ -z "$BATON_REQUEST" ] || logger -t from-baton "systemctl $1"
exec /bin/systemctl "$@"
END
}
lab_each log_systemctl || lab_broken "can't wrap systemctl"
lab_guard "${LAB_QUICK[@]}" settle=15 fence=hook

operations_are() { # SERVER VERBS: the systemctl commands that Baton has run on the server
    lab_on "$1" sh -c 'journalctl --sync && journalctl -o cat -t from-baton' >"$LAB_DIR/systemctl.log" &&
        diff <(echo "$2") <(grep -oP 'systemctl \K(start|stop|restart|kill)' "$LAB_DIR/systemctl.log" | paste -sd ' ')
}
serves_alone() { serves "$1" && stopped "$2"; }

check "the running service is adopted: server01 gets no operation" operations_are server01 ""
check "server02 gets no operation" operations_are server02 ""

check "a planned move" lab_baton failover --to server02 --wait
check "server02 alone serves" serves_alone server02 server01
check "server01's unit was stopped" operations_are server01 stop
check "server02's unit was started" operations_are server02 start
require "server02 is Active" wait_for lab_all_well server02
check "its probe smtp passes" wait_for lab_status 'any(.nodes[1].probes[]; .name == "smtp" and .status == "ok")'
check "probe failures during its start have not degraded it" not lab_log_has 'server02 Active → Degraded'

lab_kill_service server02
require "the service of server02 dies: server01 takes over" wait_for lab_is_active server01
check "server01 alone serves" serves_alone server01 server02
check "that failure has degraded server02" lab_log_has 'server02 Active → Degraded'

# The share probe rates the server, not the service, so the group moves to a server that has the share.
require "server02 can take over" wait_for lab_all_well server01
lab_on server01 umount -l $LAB_SHARE
require "the share of server01 is gone: server02 takes over" wait_for lab_is_active server02
check "server02 alone serves again" serves_alone server02 server01
mount_share server01

require "server01 can take over" wait_for lab_all_well server02
lab_power_off server02
check "server02 loses power: server01 takes over, after the fence" wait_for lab_is_active server01
check "and serves" serves server01

check "batond ends" lab_stop_batond
check "the service runs on" serves server01
