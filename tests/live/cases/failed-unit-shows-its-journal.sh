#!/bin/bash
# A unit fails to start on server02. Baton's error must quote the service's log, not systemctl's hint to run journalctl.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}" start_attempts=1 deadline=5

fails_with() { ! lab_baton failover --to server02 --wait && lab_baton history --events | grep -F "$1"; }
has_returned() { lab_has_standbys server01 && lab_status '.nodes[1].unrepaired != null'; }

extend_unit server02 'ExecStart=' "ExecStart=/bin/sh -c 'echo line 7: unknown option >&2; exit 1'"
check "a failed start shows the journal" fails_with 'line 7: unknown option'
check "the error omits the hint to run journalctl" not output_has journalctl
require "server01 serves again, and server02 is unrepaired" wait_for has_returned

extend_unit server02 Type=simple 'ExecStart=' "ExecStart=/bin/sh -c 'echo the licence has expired; exit 1'"
check "a unit that fails after systemctl has returned also shows the journal" fails_with 'the licence has expired'
require "server01 serves again, and server02 is unrepaired" wait_for has_returned

extend_unit server02 'ExecStart=' "ExecStart=/bin/sh -c 'exit 3'"
check "a unit that logs nothing shows systemd's lines about this start, not an earlier one" fails_with 'status=3'
check "server01 serves again" wait_for lab_is_active server01
