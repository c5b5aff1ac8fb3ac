#!/bin/bash
# Each flush on the active Windows host takes 12 s, which is longer than the timeout of the disk's and share's probes.
# shellcheck disable=SC2317  # functions for wait_for
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
hosts_start && hosts_as_documented && change 'lab.hurry() lab.open_ports()' || exit 1
hosts_configure settle=0.5
start_batond
warns_of() { status_is "any(.problems[]; .code == \"probe-warning\" and (.cause | test(\"probe $1 warns.*slow\")))"; }

require "the running service is adopted" wait_for is_guarded server01
change 'lab.server01.faults.flush_s = 12'
ok "the status names the slow share" wait_for warns_of share
ok "... and the slow disk" wait_for warns_of disk
ok "the service is not in doubt" status_is 'all(.problems[]; .severity != "critical" and .code != "unproven")'
ok "nothing was touched" changes_are ""
stop_batond
finish
