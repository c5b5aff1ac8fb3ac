#!/bin/bash
# Tests the address probe of lua/resources/nlb.lua against a real neighbour table: which MAC address has the cluster's
# IP?
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces lua5.4 ip
here=$(cd "$(dirname "$0")" && pwd)
[ -n "${BATON_NEIGHBOUR_INSIDE:-}" ] || BATON_NEIGHBOUR_INSIDE=1 exec unshare --net "$0" "$@"
[ "$(ip -o link show up | wc -l)" = 0 ] || { echo "this is no network of its own" && exit 2; }
ip link add nlb-monitor type veth peer name nlb-switch && ip link set nlb-monitor up || exit 2

LUA_PATH=$(printf '%s?.lua;' "$here"/../../../lua/{,*/}) exec lua5.4 - <<'END'
package.loaded.remote, package.loaded.powershell, package.loaded.resource = {}, { in_session = tostring }, {}
function script_file(name) return io.open(package.path:match "^[^?]*" .. "scripts/" .. name):read "a" end
group, param = { name = "mail", addresses = { { ip = "10.9.0.100" } } }, {}
action = function() end
probe = { custom = function(spec) return spec end }
function exec(request)
    local words = {}
    for i, word in ipairs(request.command) do
        words[i] = "'" .. word:gsub("'", [['\'']]) .. "'"
    end
    local program = io.popen(table.concat(words, " "))
    local out = program:read "a"
    local code = select(3, program:close())
    return { ok = code == 0, failed = code ~= 0, code = code, out = out }
end

local run, passed, failed = require("nlb").address_probe { every = 5 }.run, 0, 0
for _, case in ipairs {
    { false, nil, "the controller's neighbour table does not have 10.9.0.100" },
    { "52:54:00:00:00:01", nil, "the controller's neighbour table does not have 10.9.0.100" }, -- it may be a router's
    { "02:bf:0a:09:00:64", true, "the cluster answers for 10.9.0.100" },
    { "03:bf:0a:09:00:64", true, "the cluster answers for 10.9.0.100" },
    { "01:00:5e:7f:00:64", true, "the cluster answers for 10.9.0.100" },
    { "52:54:00:00:00:02", false, "52:54:00:00:00:02 also has the address 10.9.0.100: remove it from that machine" },
    { "02:bf:0a:09:00:64", true, "the cluster answers for 10.9.0.100" },
} do
    local mac, wanted, words = table.unpack(case, 1, 3)
    assert(not mac or os.execute("ip neighbour replace 10.9.0.100 dev nlb-monitor lladdr " .. mac))
    local ok, detail = run()
    if ok == wanted and detail == words then
        passed = passed + 1
    else
        failed = failed + 1
        print(("with %s: %s, %s"):format(mac, ok, detail))
    end
end
print(("%d passed, %d failed"):format(passed, failed))
os.exit(failed == 0)
END
