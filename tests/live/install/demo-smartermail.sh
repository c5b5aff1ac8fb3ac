#!/bin/bash
# Tests `tools/demo smartermail` in the simulator and, if PowerShell is available, on the modelled Windows hosts.
set -u
top=$(cd "$(dirname "$0")/../../.." && pwd) && build=$(realpath "$1") || exit 2
work=$(mktemp -d "${TMPDIR:-/tmp}/demo-XXXXXX") || exit 2
trap 'rm -rf "$work"' EXIT

shows() { # BUILD_DIRECTORY TEXT…
    local text
    DEMO_BUILT=$1 "$top/tools/demo" smartermail </dev/null >"$work/output" 2>&1 || { cat "$work/output" && exit 1; }
    for text in "${@:2}"; do
        grep -qF -- "$text" "$work/output" || { cat "$work/output" && echo "FAILED: it does not show '$text'" && exit 1; }
    done
}
mkdir "$work/without-powershell" && ln -s "$build/tools" "$work/without-powershell/"
shows "$work/without-powershell" "simulator" Stop-NlbClusterNode "server01 Standby → FailingBack"
[ -e "$build/tests/windows/StandIns.dll" ] || { echo "skipped: there is no PowerShell (tests/windows/fetch)"; exit 77; }
shows "$build" MODELS "server01  Stop-NlbClusterNode" "220 server02" "server02  Stop-WebAppPool" "never ran on both"
