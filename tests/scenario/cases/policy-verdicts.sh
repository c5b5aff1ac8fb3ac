#!/bin/bash
# A policy that recovers from less than the default one is not called good. batond refuses what `policy check` refuses.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
batond=${baton%/tools/*}/core/programs/batond/batond

slow='transitions = { failover = { when = active_unhealthy_for "9h" }, last_resort = false }'
for own in '' 'resources = { require("systemd").unit { "db", port = 5432 } },'; do
    configure - <<<"return policy { $own $slow }"
    check_policy >output
    if grep -A 1 '^ *server dies' output | grep 'base policy'; then
        fail "without a fence, the default policy leaves the service down too"
    fi
    sed -i 's,<gateway ,<fence kind="hook"/>&,' baton.xml
    check_policy >output
    grep -A 1 'server dies *still DOWN' output | grep -q 'base policy' || fail "no difference: $(cat output)"
    grep -q 'lua: loads, but leaves the service down' output || fail "wrong verdict: $(cat output)"
done

configure - <<'END'
return policy {
    resources = { systemd.unit { "db", port = 5432, expect = "ok" } },
    health = function(node) return node.ssh.ok, "the login decides" end,
}
END
check_policy >output
grep -q 'warning: if the service hangs' output || fail "a health that ignores the service passes: $(cat output)"

# Only the settings of the second group lead to the mistake.
configure - <<'END'
require("settings").declare { wrong = false }
return policy { health = function() return set.wrong and "yes" end }
END
second=$(sed -n '/<group/,/<\/group/p' baton.xml |
    sed 's/"db"/"web"/; s/0\.100/0.101/; s,</policy>,<set name="wrong" value="true"/>&,')
sed -i '/<\/baton>/d' baton.xml
echo "$second<state directory='$work'/><control socket='$work/socket'/><api enabled='false'/></baton>" >>baton.xml
sed -i 's/10\.9\.0\./127.9.0./' baton.xml
refuses() {
    timeout "$WAIT_LIMIT_S" "$@" --config baton.xml >output 2>&1
    [ $? -eq 1 ] || fail "$* does not refuse the policy: $(cat output)"
    grep -q 'health must return' output || fail "$*: $(cat output)"
}
refuses "$baton" policy check policy.lua --group web
refuses "$batond" --check
refuses "$batond"
