#!/bin/bash
# Runs batond --shadow next to two servers that another tool manages. When the service dies, batond must report what it
# would do and change nothing. When the service is moved manually, batond must follow.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
LAB_SOCKET=control.sock.shadow

baton_prints() { lab_baton "$1" | grep -- "$2"; }
has_event() { lab_baton history --events | grep -- "$1"; }
# Prints the addresses of all servers, and the last start and stop of their units.
state() {
    cat "$LAB_DIR/evidence/presence"
    lab_each lab_on systemctl show -p InvocationID -p StateChangeTimestampMonotonic records | sort
}
is_as_before() { state | diff "$LAB_DIR/before" -; }
# True after enough further probe failures that a normal batond would have acted.
has_probed_again() { lab_status '.nodes[0].health_why | capture("service failed (?<n> *[0-9]+) times").n | tonumber >= 12'; }

lab_serve_on server01 && lab_configure "${LAB_QUICK[@]}" || exit 2
require "batond starts" lab_start_batond --shadow
require "batond sees that server01 serves" wait_for lab_all_well server01
check "the status shows shadow mode" baton_prints status SHADOW

lab_kill_service server01
wait_for grep "server01 port down" "$LAB_DIR/evidence/presence" && wait_for lab_on server01 systemctl is-failed records
state >"$LAB_DIR/before"
check "the history shows the failover that batond would have made" wait_for baton_prints history 'would have failed over from server01 to server02'
check "the status shows the action that batond would have taken" baton_prints status 'takes no action; .* ago it would have'
check "batond keeps probing" wait_for has_probed_again
check "nothing has changed on the servers" is_as_before
check "an operator's command is refused" not lab_baton failover mail --to server02

lab_on server01 ip address del "$LAB_FLOATING/24" dev $LAB_INTERFACE && lab_serve_on server02 &&
    lab_on client ip neighbour flush all || exit 2
check "batond follows a manual move" wait_for lab_is_active server02
check "the history says why" has_event 'another tool has moved the service'
check "server02 is not reported as an unexpected instance" not has_event unexpected-instance
check "batond has installed nothing" not lab_on server01 test -e /run/baton-mail-shutdown -o -e /etc/baton-node -o -e /run/baton-permit
check "batond ends" lab_stop_batond
