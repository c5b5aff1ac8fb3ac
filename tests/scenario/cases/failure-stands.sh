#!/bin/bash
# A failure stands until the same check passes, also with a policy's own probes and repairs.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

for port in 'port="80"' ''; do
    RESOURCES="<unit name='nginx.service' $port/>" configure - <<'END'
return policy { probes = { shop = probe.http { path = "/health", on = "active" } } }
END
    for restarts in 0 1; do
        simulate <<END || fail "a fault of all nodes must cost one move"
return scenario "common" {
    set { restarts = $restarts },
    at(30, fail_probe("server01", "shop"), fail_probe("server02", "shop")),
    expect.not_logged("stop nginx", { from = 60, to = 1450 }),
    expect.not_logged("→ Active", { from = 31, to = 1450 }),
    expect.moves { exactly = 1 },
    ends(1450),
}
END
    done
done

simulate <<'END' || fail "a node that has passed the check has a fault of its own"
return scenario "one after the other" {
    at(30, fail_probe("server01", "shop")),
    at(200, pass_probe("server01", "shop"), fail_probe("server02", "shop"), kill_daemon { restart = 5 }),
    expect.active("server02", { at = 199 }),
    expect.active("server01", { at = 260 }),
    ends(260),
}
END

RESOURCES='<unit name="nginx.service" port="80"/>' configure - <<'END'
return policy {
    probes = { shop = probe.http { path = "/health", on = "active", every = 60, fall = 1 } },
    remediation = { { name = "unlock", run = function()
        sleep(1)
        return true
    end } },
}
END
simulate <<'END' || fail "a repair must be judged at once, by a new run of the probe"
return scenario "cured" {
    at(130, fail_probe("server01", "shop")),
    at(step "remediation", pass_probe("server01", "shop")),
    expect.logged "unlock done",
    expect.active("server01", { from = 195, to = 300 }),
    expect.never "a move",
    ends(300),
}
END

RESOURCES='<unit name="nginx.service" port="80"/>' configure - <<'END'
return policy { probes = { shop = probe.http { path = "/health", on = "active" } } }
END
simulate <<'END' || fail "a pass from before the takeover must not count"
return scenario "common, after a planned move" {
    set { failback = false },
    at(30, failover()),
    at(90, fail_probe("server01", "shop"), fail_probe("server02", "shop")),
    expect.moves { exactly = 2 },
    ends(800),
}
END

sed -i 's,</group>,<node name="server03" address="10.9.0.3" priority="3"><ssh user="root"/></node>&,' baton.xml
simulate <<'END' || fail "a node that has not failed must be tried"
return scenario "two of three" {
    at(30, fail_probe("server01", "shop"), fail_probe("server02", "shop")),
    expect.active("server03", { from = 150, to = 200 }),
    ends(200),
}
END
simulate <<'END' || fail "a fault of all nodes must cost one move for each standby"
return scenario "three of three" {
    at(30, fail_probe("server01", "shop"), fail_probe("server02", "shop"), fail_probe("server03", "shop")),
    expect.not_logged("stop nginx", { from = 150, to = 1450 }),
    expect.moves { exactly = 2 },
    ends(1450),
}
END
