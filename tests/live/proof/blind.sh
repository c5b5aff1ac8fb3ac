#!/bin/bash
# Makes every source of "off", "stopped" and "moved" blind in turn, while the thing that it reports on still runs.
#
#   blind.sh BUILD [LAYER[/NAME]]...      default: all rows
#
# The other files of this directory are the table: `row LAYER NAME FUNCTION`, or `exempt LAYER NAME REASON`.
# `FUNCTION MODE` runs in namespaces of its own, and returns 0 if the claim was made or a standby has started, 1 if not,
# and 2 for a broken set-up. Only the mode "sound", in which the claim is true, may give 0. In the mode "always" the
# source gives its positive answer whatever is true; in the others its answer is empty, cut off or late.
# shellcheck disable=SC2317  # the rows call these functions
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
build=$(cd "${1:?the build folder}" && pwd) || exit 2
# shellcheck source=tests/assert
. "$root/tests/assert"
shift

declare -A modes=(
    [daemon]='sound always empty cut late' # a fence, with a real batond
    [engine]='sound always'                # a fence or a resource, in the simulator
    [script]='sound empty cut late'        # the script that runs on a Linux node
    [powershell]='sound empty cut late'
    [hook]='sound always empty cut late'
)
declare -A functions=() exempted=()
row() { functions[$1/$2]=$3; }
exempt() { exempted[$1/$2]=$3; }
for file in "$here"/*; do
    # shellcheck source=/dev/null
    [ "$file" = "$here/blind.sh" ] || . "$file"
done

if [ "${1:-}" = --one ]; then # FUNCTION MODE WORK
    work=$4
    ip link set lo up || exit 2
    "$2" "$3"
    exit
fi

# shellcheck source=tests/able
. "$root/tests/able" namespaces jq socat
top=$(mktemp -d "${TMPDIR:-/tmp}/baton-blind.XXXXXX") || exit 2
trap 'rm -rf "$top"' EXIT
passed=0 failed=0

count() { # NAME ERROR
    if [ -z "$2" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED $1: $2"
    fi
}

require_row() { # LAYER/NAME...: any one will do
    local key
    for key; do
        [ -z "${functions[$key]:-}${exempted[$key]:-}" ] || return 0
    done
    count "$1" "this source has no row in $here"
}

list_resource_tags() {
    {
        grep -rlE '^function \w+\.from_xml\(element' "$root/lua" | grep -v /fences/ | sed 's,.*/,,; s,\.lua$,,'
        sed -n 's/^local MODULES = //p' "$root/lua/loader/resource_merge.lua" | grep -oE '[a-z-]+("\])? =' | tr -d '"] ='
    } | grep -vxE 'systemd|windows|iis' # These modules have tags with other names.
}

check_table() {
    local file name fences
    fences=$(grep -lE '^function fence_\w+\.from_xml' "$root"/lua/fences/*.lua) || count fences "the kinds of fence are not found"
    for file in $fences fence_own.lua; do
        name=$(basename "$file" .lua | tr _ -)
        require_row {daemon,script,powershell}/"$name"
        require_row {daemon,engine}/"$name"
    done
    for name in $(list_resource_tags); do
        require_row "engine/$name"
        require_row {script,powershell}/"$name"
    done
    for file in "$root"/hooks/{lib,examples}/*; do
        [ "${file##*/}" = common.sh ] || require_row "hook/${file##*/}"
    done
    [ "$(list_resource_tags | wc -l)" -ge 10 ] || count resources "the kinds of resource are not found"
}

is_selected() { # KEY SELECTOR...
    local selector
    [ $# -gt 1 ] || return 0
    for selector in "${@:2}"; do
        [[ $1/ != "$selector"/* ]] || return 0
    done
    return 1
}

run_mode() { # KEY MODE
    local work=$top/${1/\//-}-$2
    mkdir "$work"
    TMPDIR=$work timeout -k 5 $((3 * WAIT_LIMIT_S)) unshare --net --mount --pid --fork --kill-child --mount-proc \
        "$0" "$build" --one "${functions[$1]}" "$2" "$work" >"$work.log" 2>&1 </dev/null
    echo $? >"$work.result"
}

judge_mode() { # KEY MODE
    local path=$top/${1/\//-}-$2 error=''
    case $2:$(<"$path.result") in
    sound:0) ;;
    sound:1) error='a true answer was not believed' ;;
    *:0) error='BROKEN PROMISE: a blind answer was believed' ;;
    *:1) ;;
    *) error='the set-up is broken' ;;
    esac
    count "$1 $2" "$error"
    [ -z "$error" ] || tail -n 25 "$path.log" | cut -c 1-250 | sed 's/^/    /'
}

check_table
runs=()
for key in $(printf '%s\n' "${!functions[@]}" | sort); do
    if [[ $key = powershell/* ]] && [ ! -e "$build/tests/windows/StandIns.dll" ]; then
        ! is_selected "$key" "$@" || echo "skipped $key: pwsh is not installed"
    elif is_selected "$key" "$@"; then
        for mode in ${modes[${key%/*}]}; do runs+=("$key $mode"); done
    fi
done
for run in "${runs[@]}"; do
    while [ "$(jobs -rp | wc -l)" -ge $((2 * $(nproc))) ]; do wait -n; done
    run_mode "${run% *}" "${run#* }" &
done
wait
for run in "${runs[@]}"; do judge_mode "${run% *}" "${run#* }"; done
echo "$passed passed, $failed failed"
[ $((passed + failed)) -gt 0 ] || exit 77
[ "$failed" -eq 0 ]
