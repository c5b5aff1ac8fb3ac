#!/bin/bash
# <commands> on modelled Windows hosts with a real batond: the daemon of the start command outlives Baton's sessions.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
# shellcheck disable=SC2119  # the default settings
hosts_start && change 'lab.hurry()' && hosts_configure || exit 1

# The daemon is a real process, and its pid file is on the real disk.
file="$work/\$env:COMPUTERNAME.pid"
runs="(Test-Path $file) -and (Test-Path /proc/\$(Get-Content $file)/cwd/.)"
sed -i -e '/<policy/,/<\/policy>/d' -e "s|<resources>.*|<resources><commands name='app' status='$runs' \
start='(Start-Process sleep 600 -PassThru).Id \&gt; $file' \
stop='if ($runs) { Stop-Process (Get-Content $file) }; Remove-Item $file -ErrorAction Ignore'/></resources>|" "$work/baton.xml"
runs_on() { [ -s "$work/$1.pid" ] && [ -e "/proc/$(cat "$work/$1.pid")/cwd" ]; }

start_batond
require "the group starts" wait_for is_guarded server01
stop_batond
ok "the sessions end" no_shell_is_left
ok "the daemon stays" runs_on SERVER01
start_batond
require "it is adopted" wait_for is_guarded server01
ok "a failover" run_baton failover mail --wait
ok "the old daemon has ended" not runs_on SERVER01
ok "the new one runs" runs_on SERVER02
finish
