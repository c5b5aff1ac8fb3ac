#!/bin/bash
# A process listens on the service's port, outside its unit.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
# As in Exim, a child outlives the unit.
extend_unit server01 KillMode=process 'ExecStartPost=setsid -f sleep 1000'
lab_guard fence=hook every=1
lab_event by-hand server01 # The lab would count each listener as an instance.
lab_event by-hand server02
listens() { on "$1" 'ss -Hltn sport = :7000 | grep -q .'; }
listen() { on "$1" "systemd-run --quiet --collect --unit stray $2"; } # SERVER COMMAND
SERVER='python3 -m http.server -b 127.0.0.1 7000'
is_only_unfit() { # [NAME]
    wait_for lab_status ".nodes[1].health_why | test(\"${1-pid}.*another program\")" &&
        wait_for lab_status '.blocked == null' &&
        listens server02 && on server02 'systemctl stop stray' && settles_on server01
}

listen server02 "/opt/record-server 7000 /tmp"
require "the service's program with other data only makes the node unfit" is_only_unfit
listen server02 "--uid daemon --working-directory=$LAB_SHARE $SERVER"
require "so does another user in the data's directory" is_only_unfit
lab_write server02 /opt/many-files.py <<END
import os, signal, socket
files = [os.open("/dev/null", os.O_RDONLY) for _ in range(4000)]
for _ in range(100):
    if os.fork() == 0:
        signal.pause()
server = socket.create_server(("127.0.0.1", 7000))
signal.pause()
END
listen server02 "--uid nobody -p LimitNOFILE=4096 python3 /opt/many-files.py"
require "so does a stranger with too many files to inspect" is_only_unfit ''

listen server02 "sh -c 'sleep 2000 <$LAB_SHARE/records & exec $SERVER'"
check "a listener of root whose child uses the data is ended" wait_for not on server02 'systemctl is-active stray'
require "the standby is ready again" settles_on server01

listen server02 "--socket-property=ListenStream=7000 sleep 1000"
check "a listener that can't be inspected is named" wait_for lab_headline_has 'listens on port 7000'
check "it blocks a move" not lab_baton failover --wait
lab_ask lab_kill_service server01
check "a crashed service is still restarted" wait_for lab_log_has 'restart in place done'
check "that listener was left alone" listens server02
on server02 'systemctl stop "stray.*"'
require "the block ends with the listener" settles_on server01

require "a service with a leftover child stops" lab_ask timed 20 "a stop with a leftover child" lab_baton stop --reason repair
lab_event asked # The listeners that come and go from here on are not the service.
listen server01 "--working-directory=$LAB_SHARE $SERVER"
check "a repair in a stopped group is seen" wait_for lab_status '.nodes[0].listener != null'
check "it is left alone" not wait_for 4 not listens server01

run_stop_list() { on server01 "sh /run/baton-mail-shutdown/stop $1"; }
check "it keeps the stop list from proving a stop" not run_stop_list ports
check "the watcher's stop ends it" run_stop_list stop
wait_for not on server01 'systemctl status stray'
listen server01 "--uid nobody --working-directory=$LAB_SHARE $SERVER"
wait_for listens server01
check "another user's listener is no obstacle to the stop list" run_stop_list kill
check "the stop list leaves it alone" listens server01
on server01 'systemctl stop stray'
