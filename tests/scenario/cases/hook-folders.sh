#!/bin/bash
# A hook folder that no event has is reported. One that a policy runs is not.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
RESOURCES='<unit name="shop.service" port="80"/>' HOOKS=$work/hooks

for folder in before_move.d failover flush.d move-end.d lib; do
    install -D -m 755 /dev/stdin "hooks/$folder/50-mine" <<<'#!/bin/sh'
done
configure - <<<'return policy { remediation = { flush = { run = function(node) return hook("flush").run(node) end } } }'
check_policy >checked 2>&1
"$baton" hooks --config baton.xml >listed && fail "baton hooks finds nothing wrong"
for file in checked listed; do
    grep -q 'rename it to before-move.d' $file || fail "the typo is not $file"
    grep -q 'rename it to failover.d' $file || fail "the missing suffix is not $file"
    [ "$(grep -c 'no event has' $file)" = 2 ] || fail "$(cat $file)"
done
