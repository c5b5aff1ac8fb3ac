#!/bin/bash
# Peers restart, stop and start a group from any node, and only one of them sends each message.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
LAB_SERVERS+=(server03)
lab_load peers
lab_load messages
lab_up records
peers_lease 5000 # Peers notice a death only when the lease ends, and the judge allows a headline 10 s.
peers_guard
messages_listen
lab_each lab_on sh -c "sed -i 's,<peers,<notify mail=\"ops@example.com\" server=\"$MAIL_SERVER\"/>&,' /etc/baton/baton.xml && baton reload"
LAB_AT=server03

require "a move" lab_baton failover --to server02 --wait
check "one mail" messages_expect 'planned work: failover'
require "a restart" lab_baton restart
check "one mail" messages_expect 'planned work: restart'
require "a stop" lab_baton stop
check "one mail" messages_expect 'planned work: stop'
check "nobody serves" not lab_served
require "a start" lab_baton start
check "the service is where it was" wait_for 20 lab_all_well server02

lab_power_off server02
check "an incident begins" messages_expect 'mail: a failure on server02'
check "it ends" messages_expect 'resolved.*runs on server01'
check "there is no other mail" test "$(messages_count mail)" = 5
