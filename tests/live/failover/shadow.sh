#!/bin/bash
# batond --shadow beside two servers that something else looks after. The service dies: batond says what it would do,
# and changes nothing. Then the service is moved by hand, and batond follows.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
LAB_SOCKET=control.sock.shadow

says() { lab_baton "$1" | grep -- "$2"; }
# The addresses of all servers, and the last start and stop of their units.
state() {
    cat "$LAB_DIR/evidence/presence"
    lab_each lab_on systemctl show -p InvocationID -p StateChangeTimestampMonotonic records | sort
}
is_as_before() { state | diff "$LAB_DIR/before" -; }
# batond acts on what it has observed, so after further observations it would have acted.
has_probed_again() { lab_status '.nodes[0].health_why | capture("service failed (?<n> *[0-9]+) times").n | tonumber >= 12'; }

lab_serve_on server01 && lab_configure "${LAB_QUICK[@]}" || exit 2
require "batond starts" lab_start_batond --shadow
require "it sees that server01 serves" wait_for 60 lab_all_well server01
check "the status says that it is a shadow" says status SHADOW

lab_kill_service server01
wait_for 10 grep "server01 port down" "$LAB_DIR/evidence/presence" && wait_for 10 lab_on server01 systemctl is-failed records
state >"$LAB_DIR/before"
check "it would have failed over" wait_for 30 says history 'would have failed over from server01 to server02'
check "the status says so" says status 'takes no action; .* ago it would have'
check "it goes on probing" wait_for 30 has_probed_again
check "nothing has changed on the servers" is_as_before
check "an operator's command is refused" not lab_baton failover mail --to server02

lab_on server01 ip address del "$LAB_FLOATING/24" dev $LAB_INTERFACE && lab_serve_on server02 &&
    lab_on client ip neighbour flush all || exit 2
check "it follows a move by hand" wait_for 30 lab_is_active server02
check "the history says why" says history 'something else has moved the service'
check "it does not call server02 a rogue" not says history unexpected-instance
check "it has installed no unit for a shutdown" not lab_on server01 test -e /run/baton-mail-shutdown
check "batond ends" lab_stop_batond
