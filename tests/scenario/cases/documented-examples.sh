#!/bin/bash
# The three shortest ways to describe a group: resources in XML, a requirement in XML, and a policy in Lua. None has
# priorities or settings. In each, a service that fails for good is moved. Only a service that runs on the standby too
# can prove its repair there, and move back.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

# check_group FAULT ELEMENTS LAST_NODE MOVES
check_group() {
    cat >baton.xml <<END
<baton>
  <lua directory="$root/lua"/>
  <group name="shop">
    $2
    <node name="server01" address="192.0.2.1"><ssh user="root"/></node>
    <node name="server02" address="192.0.2.2"><ssh user="root"/></node>
  </group>
</baton>
END
    simulate <<END || exit
return scenario "the service fails for good" {
    at(60,  $1 "server01", refuse_start "server01"),
    at(200, allow_start_stop "server01"),
    expect.active("server01", { from = 20, to = 59 }),
    expect.serves("server02", { from = 130, to = 650 }),
    expect.active("$3", { at = 1000 }),
    expect.moves { exactly = $4 },
    ends(1000),
}
END
}

address='<address ip="192.0.2.100/24" interface="eth0"/>'
check_group hang_service "<resources>$address<unit name='apache2.service' port='80'/></resources>" server02 1
check_group hang_service "<require unit='haproxy.service' port='80'/><resources>$address</resources>" server01 2
cat >policy.lua <<'END'
return policy {
    resources   = { address.floating(), systemd.unit { "postgresql@15-main", probes = { service = probe.tcp { port = 5432 } } } },
    requires    = { share = probe.share {} },
    remediation = { restart = { attempts = 1, within = 600 } },
    transitions = { failover = { when = active_unhealthy_for(6) } },
}
END
check_group crash_service "<resources>$address</resources><share path='/srv/db'/><policy file='policy.lua'/>" server02 1
