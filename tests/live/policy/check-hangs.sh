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

require "the check runs again and again" wait_for 90 has_run 5
check "a check that has never answered has no result" check_is unknown
check "... and interrupts nothing" started_once

lab_on server01 rm /run/hangs
require "the check passes" wait_for 60 check_is ok
lab_on server01 touch /run/hangs
check "when it hangs again, server02 takes over" wait_for 90 lab_is_active server02
check "... and the log names the timeout" eval 'lab_log | grep "check ok → fail: timed out after 3 s"'
