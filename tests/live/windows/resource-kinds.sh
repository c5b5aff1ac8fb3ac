#!/bin/bash
# The kinds of resource for Windows, with their real scripts, against a modelled host: tests/windows/kinds.lua.
set -u
build=$(cd "${1:-build}" && pwd) || exit 1
top=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/live/support/windows-hosts
. "$top/tests/live/support/windows-hosts"
missing=$(hosts_missing lua5.4)
[ -z "$missing" ] || { echo "skipped: $missing"; exit 77; }
work=$(mktemp -d "${TMPDIR:-/tmp}/kinds-XXXXXX") || exit 1
trap 'hosts_stop; rm -rf "$work"' EXIT
hosts_start || { echo "the lab does not start"; exit 1; }
lua5.4 "$top/tests/windows/kinds.lua" "$build/tests/windows/windows_lab" "$(cat "$work/server01.port")" "$control" "$work" || { cat "$work/lab.log"; exit 1; }
