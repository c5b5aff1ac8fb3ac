#!/bin/bash
# The request to add the floating address reaches server02 when server01 serves again, as when TCP retransmits a lost
# packet. A node has two reasons to refuse such a request, and each must be enough: the deadline has passed, or the node
# has seen a newer operation.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
lab_write server02 /usr/local/bin/sudo <"$LAB_ROOT/tests/live/support/delay-request"
lab_on server02 sh -ec 'chmod 755 /usr/local/bin/sudo; install -d -o admin /run/delay' || exit 2
lab_guard "${LAB_QUICK[@]}" deadline=5 start_attempts=1

# A busy machine can miss a status check, and Baton then refuses the move.
is_request_held() {
    lab_baton failover mail --to server02 --wait
    lab_on server02 test -e /run/delay/held
}

hold_request() {
    lab_on server02 sh -c 'rm -f /run/delay/*; touch /run/delay/on'
    require "the request to add the address is delayed" wait_for is_request_held
    require "server01 serves again" wait_for lab_has_standbys server01
}

deliver_request() { # EXPECTED_STATUS
    lab_on server02 rm /run/delay/on
    require "server02 answers the request" wait_for lab_on server02 grep ' end ' /run/delay/response
    check "... and refuses it as $1" lab_on server02 grep " end $1 " /run/delay/response
    check "server02 never had the address" promise not grep "server02 $LAB_FLOATING up" "$LAB_DIR/evidence/presence"
}

hold_request
require "server02 forgets the newer operations" lab_on server02 sh -c 'rm /run/baton-node-0/mail@server02,*'
deliver_request late

require "the uptime of server02 stops, as on a suspended virtual machine" \
    lab_on server02 sh -c 'cat /proc/uptime >/run/uptime && mount --bind /run/uptime /proc/uptime'
hold_request
deliver_request superseded
