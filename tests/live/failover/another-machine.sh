#!/bin/bash
# server01's address in the configuration is changed to another machine, by a reload or during a restart, while the old
# machine keeps serving. Baton must not start a second instance, and the mistake must be correctable.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
LAB_SERVERS=(server01 server02 server03) LAB_NODES=(server01 server02)
lab_up records
lab_guard "${LAB_QUICK[@]}"

server01_is() { sed -i "/<node name=\"server01\"/s/address=\"[^\"]*\"/address=\"$(lab_address "$1")\"/" "$LAB_DIR/controller/baton.xml"; }
has_token() { lab_on server01 find /run /var/lib -name mail@server01 -size +0 | grep .; }
require "server01 has its fencing token" wait_for has_token

server01_is server03
check "a reload is refused while server01 serves" not lab_baton reload
check "the refusal gives the reason" output_has "now names another machine"

lab_stop_batond && lab_start_batond || exit 2
check "after a restart there is an alarm" wait_for lab_log_has "server01: the server's fencing token is not found"
check "the log gives the command to continue" lab_log_has "baton confirm-stopped mail server01 --reason"
check "nothing is started beside the old machine" not lab_baton failover mail --to server02 --wait

server01_is server01
check "a reload accepts the correct address" lab_baton reload
check "the old machine is recognised" wait_for lab_log_has "server01: the original machine, identified by its fencing token, answers again"
require "server01 is active" wait_for lab_all_well server01
check "server01 has served without interruption" not grep " down$" "$LAB_DIR/evidence/presence"

check "the service moves away" lab_baton failover mail --to server02 --wait
server01_is server03
check "a server that was seen stopped may be replaced" lab_baton reload
lab_event replaced server01 server03
check "the service moves back" wait_for lab_baton failback mail --wait
check "the new machine serves" wait_for lab_served_by server03
