# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154  # the tests set $search, and use $engine
# For tests that change one file in a copy of the code, and expect `baton explore` to notice. Their arguments are
# BUILD [PATTERN], and the array $search has the options of the search.
set -u
cd "$(dirname "$0")/../.." || exit 2
root=$PWD build=$(realpath "${1:-build}") pattern=${2:-}
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-mutants.XXXXXX") || exit 2
trap 'rm -rf "$work"' EXIT
(umask 077 && touch "$work/"{ca.pem,node.pem,node.key})
link=$(ninja -C "$build" -t commands baton | grep -F -- '-o tools/baton/baton ')
engine=core/engine/group
passed=0 failed=0

# Links baton with the changed file. Its object comes before the libraries, so it replaces their member.
build_mutant() { # FILE
    cc -D_GNU_SOURCE -fPIE -Icore "-I$(dirname "$1")" -O1 -c "$work/changed.c" -o "$work/changed.o" &&
        (cd "$build" && sh -c "${link/-o tools\/baton\/baton /$work/changed.o -o $work/baton }")
}

explore_mutant() { # FILE SED-SCRIPT CONFIGURATION
    local baton=$build/tools/baton/baton
    rm -rf "$work/"{lua,policies,failure.lua}
    cp -R lua policies "$work/"
    sed "$2" "$1" >"$work/changed.c"
    ! cmp -s "$1" "$work/changed.c" || { echo "the change does not apply to $1" && return; }
    case $1 in
    *.c) baton=$work/baton && { build_mutant "$1" || return; } ;;
    *) cp "$work/changed.c" "$work/$1" ;;
    esac
    sed "s,\.\./\.\./\.\./\(lua\|policies\),$work/\1,; s,\.\./\.\./\.\.,$root," \
        "tests/scenario/config/$3.xml" >"$work/baton.xml"
    "$baton" explore "$work/baton.xml" "${search[@]}" --out "$work/failure.lua"
}

expect_finding() { # TITLE FILE SED-SCRIPT CONFIGURATION FINDING: the last is a pattern in the scenario that is found
    [[ $1 == *"$pattern"* ]] || return
    explore_mutant "$2" "$3" "$4" >"$work/output" 2>&1
    if grep -qsE "$5" "$work/failure.lua"; then
        passed=$((passed + 1))
        echo "ok  $1: $(head -n 2 "$work/output" | tr '\n' ' ')"
    else
        failed=$((failed + 1))
        printf 'FAILED  %s, %s is not found:\n%s\n' "$1" "$5" "$(cat "$work/output")"
    fi
}

finish() {
    echo "$passed passed, $failed failed"
    [ $failed -eq 0 ] && [ $passed -gt 0 ]
}
