#!/bin/bash
# Each example policy is short, and passes its scenario.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

cd "$root/policies/examples" || exit 2
for example in *.lua; do
    [ "$(grep -cvE '^ *(--|$)' "$example")" -le 15 ] || fail "$example has more than 15 lines of code"
    grep -qF "(examples/$example)" ../README.md || fail "policies/README.md does not list $example"
    TZ='CET-1CEST,M3.5.0,M10.5.0/3' "$baton" simulate baton.xml "scenarios/$example" --group "${example%.lua}" >"$work/timeline" 2>&1 ||
        fail "$(tail -n 60 "$work/timeline")"
done
