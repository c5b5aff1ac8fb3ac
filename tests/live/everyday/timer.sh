#!/bin/bash
# A timer with Persistent=true makes up for a missed job after a restart in place, but repeats none after a move.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
stamp=/var/lib/systemd/timers/stamp-invoices.timer
for server in server01 server02; do
    printf '[Service]\nType=oneshot\nExecStart=touch /opt/invoiced\n' | lab_write $server /etc/systemd/system/invoices.service
    printf '[Timer]\nOnCalendar=yearly\nAccuracySec=1ms\nPersistent=true\n' | lab_write $server /etc/systemd/system/invoices.timer
done
lab_group_xml "${LAB_QUICK[@]}" | sed 's,</resources>,<unit name="invoices.timer"/>&,' | lab_configure_groups
lab_start_batond >/dev/null
require "server01 serves" settles_on server01

date_last_run() { on "$1" "mkdir -p ${stamp%/*} && touch -d '2 years ago' $stamp"; }
awaits_next_year() { on "$1" 'systemctl show -p SubState invoices.timer | grep -x SubState=waiting'; }

date_last_run server02
require "the service moves" lab_ask lab_baton failover --wait
check "the timer waits on server02" wait_for awaits_next_year server02
check "server02 has not repeated the job" on server02 'test ! -e /opt/invoiced'

require "the group stops" lab_ask lab_baton stop --reason test
date_last_run server02
require "the group starts" lab_ask lab_baton start
check "server02 makes up for a job that nobody has run" wait_for on server02 'test -e /opt/invoiced'
