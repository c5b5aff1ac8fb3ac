#!/bin/bash
# Each configuration of baton-from-clusters(7) and baton-drbd(7) has no warning, and survives all single faults with
# and without a fence. So do groups at the limits of a configuration. The explorer finds a stale copy that is promoted.
root=$(cd "$(dirname "$0")/../../.." && pwd)
baton=$(realpath "$1/tools/baton/baton") batond=$(realpath "$1/core/programs/batond/batond")
work=$(mktemp -d) && cd "$work" || exit 2
trap 'rm -rf "$work"' EXIT
passed=0 failed=0
check() { # WHAT COMMAND…
    if "${@:2}" >said 2>&1; then passed=$((passed + 1)); else failed=$((failed + 1)) && echo "FAILED: $1" && cat said; fi
}
cp -R "$root/lua" "$root/policies" "$root/tests/scenario/config/hooks" . && chmod -R go-w . && install -m 600 /dev/null bmc.secret || exit 2
awk '/^<!-- example: config/ { file = $4 ".xml"; getline; on = 1; next } /^```/ { on = 0 } on { print >file }' \
    "$root"/tools/manual/how-to/baton-{drbd,from-clusters}.7.md || exit 2
sed 's,<resources>,<fence kind="hook"/>&,' books.xml >books-fenced.xml
sed 's,<require .*,<require port="80"/>,' front.xml >port.xml
sed -i 's,<baton>,&<lua directory="lua"/><hooks directory="hooks"/>,; s/192\.0\.2\./10.9.0./g' ./*.xml

is_clean() { "$batond" --check --config "$1" 2>&1 | tee /dev/stderr | grep -c 'warning\|batond:' | grep -qx 0; }
for config in *.xml; do
    check "$config has no warning" is_clean "$config"
    check "$config survives each fault" "$baton" explore "$config" --faults 1 --seeds 20
done

cat >shop.lua <<'END'
return scenario "the web server can't be stopped" {
    at(30, crash_service("server01", "web")),
    expect.not_logged("stop data", { by = 100 }),
    at(100, survive_kill("server01", "web"), break_service("server01", "web")),
    at(101, hang_service("server01", "web")),
    expect.logged { "kill web", "fence" },
    expect.not_logged "stop data on server01",
    expect.serves("server02", { by = 400 }),
}
END
cat >front.lua <<'END'
return scenario "the address goes where the proxy runs" {
    at(30, crash_service("server02", "command_proxy")),
    expect.degraded("server02", { by = 40 }),
    at(60, recover_service("server02", "command_proxy")),
    at(90, crash_service("server01", "command_proxy")),
    expect.serves("server02", { by = 100 }),
    at(120, recover_service("server01", "command_proxy")),
    expect.serves("server01", { from = 160, to = 200 }),
    at(200, crash "server01"),
    expect.serves("server02", { from = 220, to = 240 }),
}
END
cat >gateway.lua <<'END'
return scenario "a link is down" {
    at(30, bring_down("server02", "link:eth2")),
    expect.degraded("server02", { by = 40 }),
    at(60, bring_up("server02", "link:eth2")),
    at(90, bring_down("server01", "link:eth2")),
    expect.serves("server02", { by = 105 }),
}
END
for name in shop front gateway; do
    check "$name.xml behaves as its page says" "$baton" simulate $name.xml $name.lua
done

addresses="<address interface='eth0' ip='$(seq -f 10.9.0.%g/24 100 163 | xargs)'/>"
sed "s,<address .*,$addresses$(seq -f "<ocf name='r%g' agent='Dummy'/>" 32 | xargs -d '\n'),; /<unit /d" collector.xml >full
cat >move.lua <<'END'
return scenario "the last of 96 resources is started by hand on the standby" {
    at(30, bring_up("server02", "service:r32")),
    expect.logged "server02 runs an unexpected instance",
    at(45, reload { edit = "commands" }),
    at(60, failover()),
    expect.serves("server02", { by = 90 }),
}
END
check "64 addresses and 32 agents are simulated" "$baton" simulate full move.lua
check "... and explored" grep "^Nothing was found" <<<"$("$baton" explore full --time 5)"

cat >resynchronized.lua <<'END'
return scenario "a copy is current again although the controller can't reach the primary" {
    at(30, cut("server01", "server02")),
    at(60, cut("controller", "server01")),
    at(70, restore_link("server01", "server02")),
    expect.serves("server02", { by = 200 }),
}
END
check "a resynchronized copy takes over" "$baton" simulate books-fenced.xml resynchronized.lua

cat >stale.lua <<'END'
return scenario "only the journal knows of the stale copy" {
    at(30, cut("server01", "server02"), cut("controller", "server02")),
    at(60, crash "server01", restore_link("controller", "server02"), kill_daemon { restart = 5 }),
    expect.serves("nobody", { from = 61, to = 300 }),
    ends(300),
}
END
check "a stale copy is not promoted after a restart" "$baton" simulate books-fenced.xml stale.lua
sed -i 's/pairs(saved.only_copy)/pairs {}/' lua/runtime/start_record.lua
promotes() { "$baton" simulate books-fenced.xml stale.lua | grep 'the stale copy of books on server02 was promoted'; }
check "... and the simulator notices if it is" promotes

echo "$passed passed, $failed failed"
[ $failed = 0 ]
