#!/bin/bash
# A resource's check hangs, while its port still answers. That is no result as long as the check has never passed, and
# a failure afterwards.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
lab_on server01 touch /run/hangs
lab_guard "${LAB_QUICK[@]}" check_timeout=3 'check=if test -e /run/hangs; then echo | tee -a /run/runs; sleep 600 | cat; fi'

check_is() { lab_status "any(.nodes[0].probes[]; .name == \"check\" and .status == \"$1\")"; }
has_run() { (($(lab_on server01 cat /run/runs | wc -l) >= $1)); }

require "the check runs again and again" wait_for has_run 5
check "a check that has never answered has no result" check_is unknown
check "... and interrupts nothing" started_once

lab_on server01 rm /run/hangs
require "the check passes" wait_for check_is ok
lab_on server01 touch /run/hangs
check "when it hangs again, server02 takes over" wait_for lab_is_active server02
check "... and the log names the timeout" eval 'lab_log | grep "check ok → fail: timed out after 3 s"'

lab_stop_batond
require "the servers have a required unit" lab_each lab_on sh -ec 'touch /run/hangs; rm -f /run/runs
    printf "[Service]\nExecStart=sleep infinity\n" >/etc/systemd/system/needed.service; systemctl start needed'
lab_configure_elements "${LAB_QUICK[@]}" check_timeout=3 <<END
<require unit="needed.service" check="if test -e /run/hangs; then echo | tee -a /run/runs; sleep 600; fi"/>
<resources>$(lab_address_xml "${LAB_SERVERS[@]}")<unit name="records.service" port="7000"/></resources>
END
require "batond starts with a requirement whose check hangs" lab_start_batond
require "that check runs again and again" wait_for has_run 5
check "... and has no result either" lab_status \
    'any(.nodes[0].probes[]; .name == "unit_needed_check" and .status == "unknown")'
