#!/bin/bash
# Tests `tools/demo smartermail` in the simulator and, if PowerShell is available, on the modelled Windows hosts.
set -u
top=$(cd "$(dirname "$0")/../../.." && pwd) && build=$(realpath "$1") || exit 2
work=$(mktemp -d "${TMPDIR:-/tmp}/demo-XXXXXX") || exit 2
trap 'rm -rf "$work"' EXIT

fail() { cat "$work"/*.out && echo "FAILED: $1" && exit 1; }
run_demo() { # BUILD_DIRECTORY NAME
    local text
    DEMO_BUILT=$1 "$top/tools/demo" smartermail </dev/null >"$work/$2.out" 2>&1 || fail "the demo fails"
    for text in "$2" 'server01  Invoke-CimMethod.* Stop' 'server02  Stop-WebAppPool' 'the server dies +[2-5][0-9]\.[0-9] s' "never ran on both"; do
        grep -qE -- "$text" "$work/$2.out" || fail "it does not show '$text'"
    done
}
print_story() { sed -nE '/^1\. /,$ { s/ +[0-9.]+ s\b//; p }' "$work/$1.out"; }

mkdir "$work/without-powershell" && ln -s "$build/tools" "$work/without-powershell/"
run_demo "$work/without-powershell" SIMULATED
[ -e "$build/tests/windows/StandIns.dll" ] || { echo "skipped: there is no PowerShell (tests/windows/fetch)"; exit 77; }
run_demo "$build" MODELS
# A service that has crashed needs no Stop(), which only the script finds out.
diff <(print_story SIMULATED | grep -vF 'server01  (Get-Service MailService).Stop()') <(print_story MODELS) || fail "the stories differ"
