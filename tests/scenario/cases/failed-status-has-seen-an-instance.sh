#!/bin/bash
# A status check sees a listener on the standby, and then times out. A start that has waited for that check must not run.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

cat >baton.xml <<END
<baton><hooks directory="$root/tests/scenario/config/hooks"/><group name="shop">
  <resources><address ip="10.9.0.100/24" interface="eth0"/><unit name="nginx.service" port="80"/></resources>
  <policy file="shop.lua"/><fence kind="hook"/>
  <node name="server01" address="10.9.0.1"><ssh/></node><node name="server02" address="10.9.0.2"><ssh/></node>
</group></baton>
END
echo 'return policy { probes = { shop = probe.http { path = "/health", on = "active" } } }' >shop.lua

# Which packets get lost decides whether a run meets the case. Each run must be safe.
for loss in 0.{60..79}; do
    simulate >/dev/null <<END || fail "$(cat timeline)"
return scenario "an instance is started by hand behind a bad link" {
    at(100, stop()),
    at(105, start()),
    at(170, stop()),
    at(173, lossy("controller", "server01", $loss)),
    at(173, lossy("controller", "server02", $loss)),
    at(220, start()),
    at(260, run_outside_unit("server02", "nginx.service")),
    ends(300),
}
END
    ! grep "server02 might be running the service" timeline || exit 0
done
fail "no run has met the case"
