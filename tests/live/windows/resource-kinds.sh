#!/bin/bash
# Tests the Windows resource kinds with their real scripts against a modelled host. See tests/windows/kinds.lua.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
hosts_start && change "lab.hurry()
    lab.fill(lab.server01, { ['C:/node.ps1'] = io.open('$top/core/live/node/node.ps1'):read 'a' })" || exit 1
mkfifo "$work"/{requests,out,err}
SSH_ORIGINAL_COMMAND='powershell -File C:/node.ps1' "$build/tests/windows/windows_lab" \
    --shell "127.0.0.1:$(cat "$work/server01.port")" <"$work/requests" >"$work/out" 2>"$work/err" 9>&- &
lua5.4 "$top/tests/windows/kinds.lua" "$control" "$work" || { cat "$work/lab.log"; exit 1; }
