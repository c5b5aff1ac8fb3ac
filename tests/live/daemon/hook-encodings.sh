#!/bin/bash
# Saves a bash script as editors on Windows do. The script reports a failure, but would exit with 0 under /bin/sh.
# Whatever starts it must refuse it, and name the cause.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq iconv
umask 022
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
root=$here/../../.. hook=$work/hooks/fence.d/10-off

print_script() { printf '%s\n' '#!/bin/bash' 'if [[ on != off ]]; then echo "still on" >&2; exit 1; fi' 'echo off'; }

save_as() { # ENCODING
    case $1 in
    UTF-8) print_script ;;
    BOM) printf '\xef\xbb\xbf' && print_script ;;
    CRLF) print_script | sed 's/$/\r/' ;;
    UTF-16*) print_script | iconv -t "$1" ;;
    esac | install -D -m 755 /dev/stdin "$hook"
}

expect() { # EXIT-CODE TEXT COMMAND…
    local output code
    output=$("${@:3}" 2>&1)
    code=$?
    [[ $code = "$1" && $output == *"$2"* ]] || fail "${*:3}: exit $code, not $1 with \"$2\": $output"
}

run_program() { BATON_SETTINGS="program = $hook" "$root/hooks/lib/run-program"; }

run_on_node() { # LINE
    local again=again code
    for _ in $(seq $((10 * WAIT_LIMIT_S))); do
        BATON_RUNTIME=$work sh -c "$(cat "$root"/lua/scripts/{linux/limit,node_hook/run}.sh)" sh files gain "$1" $again
        code=$? again=once
        [ $code = 4 ] || return $code
        sleep 0.1
    done
    return 4
}

fresh_nodes
sed -i 's,</policy>,<set name="dark" value="true"/>&<fence kind="hook"/>,' "$work/baton.xml"
for encoding in BOM CRLF UTF-16 UTF-16BE; do
    save_as $encoding
    cause=${encoding%BE}
    expect 1 "$cause" run_baton hooks --config "$work/baton.xml"
    expect 1 "$cause" run_baton hooks test fence server01 --really --config "$work/baton.xml"
    expect 0 "$cause" "$build/core/programs/batond/batond" --check --config "$work/baton.xml"
    expect 78 "$cause" run_program
    if [ $encoding != CRLF ]; then # With CRLF, the kernel finds no interpreter, and the shell runs nothing.
        expect 3 "$cause" run_on_node "$hook now; exit"
    fi
done
save_as UTF-8
expect 0 10-off run_baton hooks --config "$work/baton.xml"
expect 1 "still on" run_program
expect 3 "still on" run_on_node "$hook"

# The hook gets its BOM while batond runs. Then the active node is cut off, and still serves.
is_fence_refused() { run_baton history --events | grep -q "10-off: can't be run: .*BOM"; }
start_daemon daemon.log
wait_for owner_is server01 || fail "server01 is not adopted"
save_as BOM
touch "$work/nodes/server01.dark" && rm "$work/nodes/server01.ok"
wait_for is_fence_refused || fail "the fence does not fail with the cause"
[ "$(count_running)" = 1 ] || fail "the service runs twice"
