#!/bin/bash
# Crosses the replies of a page and of a check with their callers. The periodic probe, a start, the witness and preflight
# must all reach the same outcome. The simulator has no preflight, so that runs on the loopback.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

# write CALLER EVENTS: writes a scenario, which `cross` plays.
write() { echo "return scenario '$1' { set { failback = false }, $2, ends(110) }" >"story-$1.lua"; }

# The server answers with the status in the file `code`, and prints its port.
python3 -u - >port <<'PYTHON' &
from http.server import BaseHTTPRequestHandler, HTTPServer
class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(int(open('code').read()))
        self.end_headers()
    def log_message(self, *arguments): pass
server = HTTPServer(('127.0.0.1', 0), Page)
print(server.server_port)
server.serve_forever()
PYTHON
server=$!
trap 'kill $server; rm -rf "$work"' EXIT
# shellcheck source=tests/wait
. "$root/tests/wait"
wait_for test -s port || exit 2

# preflight CODE FIELDS: prints the result of the check `probes` on a local node.
preflight() {
    local attributes
    attributes="port='$(<port)' page='$page'"
    [ "$probe" = web_page ] || attributes="check='exit $1'"
    [ "$1" != 75 ] || attributes="check='echo Too many connections >&amp;2; exit 1'" # Only that makes a check full.
    echo "$1" >code
    echo "return policy { probes = { disk = false, $probe = { fall = 1, $2 } } }" >local.lua
    cat >local.xml <<XML
<baton><state directory="state"/><lua directory="$root/lua"/><group name="web"><fencing-tokens keep="no"/>
  <resources><commands name="web" start="true" stop="true" status="true" $attributes/></resources><policy file="local.lua"/>
  <node name="server01" address="127.0.0.1"><local/></node><node name="server02" address="127.0.0.2"><ssh port="1"/></node>
</group></baton>
XML
    BATON_SOCKET=none "$baton" preflight --config local.xml --json >preflight.json
    jq -r '[.. | objects | select(.name == "probes" and .node == "server01")][0] | { ok: "pass", fail: "fail" }[.outcome]' preflight.json
}

# cross pass|fail REPLY CODE FIELDS: the resource's $probe, with those fields, gets that code.
cross() {
    local answer="url_answers('/', '', { on = NODE, status = $3 })" seen running starting
    [ "$probe" = web_page ] || answer="command_prints('shop-check', '', { on = NODE, code = $3 })"
    configure - <<LUA
local function tell(node)
    log("the reply is " .. node.$probe.reply .. ", " .. node.$probe.last)
    return true
end
return policy { probes = { $probe = { $4 }, teller = probe.custom { run = tell, on = "active", every = 1 } } }
LUA
    if [ "$1" = pass ]; then
        seen="the reply is $2, ok" running="expect.active('server01', { from = 30, to = 110 })"
        starting="expect.active('server02', { from = 90, to = 110 })"
    else
        seen="the reply is $2, failed" running="expect.logged 'restart in place'"
        starting="expect.failing_over('server02', { from = 90, to = 110 })"
    fi
    rm -f story-*.lua
    write periodic "at(60, ${answer/NODE/\'server01\'}), expect.logged '$seen', $running"
    write start "at(60, ${answer/NODE/\'server02\'}), at(70, failover()), $starting"
    "$baton" simulate --all baton.xml story-*.lua >output 2>&1 || fail "$probe, $3 $4: $(grep -A 3 FAILED output || tail output)"
    [ "$(preflight "$3" "$4")" = "$1" ] || fail "$probe, $3 $4: preflight does not $1: $(grep -A 4 -F \"probes\" preflight.json || cat preflight.json)"
    [ "$probe" = web_page ] || return 0

    # A controller outside the clients' network has a standby request the page.
    sed -i 's/<unit /&listen="floating" /' baton.xml
    write witness "at(0, cut('controller', 'client'), url_answers('/', '')), at(60, ${answer/NODE/\'server01\'}),
        expect.logged '$seen', $running"
    "$baton" simulate --all baton.xml story-witness.lua >output 2>&1 || fail "$probe, $3 $4: $(grep -A 3 FAILED output || tail output)"
}

RESOURCES='<unit name="web.service" port="80" page="/health"/>' probe=web_page page=/health
cross pass ok 200 ''
cross pass redirect 302 ''
cross fail error 404 ''
cross pass limited 429 ''
cross fail error 500 ''
cross fail no_backend 502 ''
cross pass unavailable 503 ''
cross fail error 429 'replies = { [429] = "error" }'
cross pass ok 404 'replies = { ["400-499"] = "error", [404] = "ok" }'
cross pass warning 500 'replies = { ["500-599"] = "warning" }'
cross fail error 429 'expect = 200'
cross fail error 503 'expect = 200'

RESOURCES='<unit name="web.service" port="80" page="/"/>' page=/
cross pass misfit 404 ''

RESOURCES='<unit name="web.service" check="shop-check"/>' probe=check
cross fail failed 1 ''
cross pass full 75 ''
cross fail error 75 'replies = { [75] = "error" }'
cross pass warning 3 'replies = { [3] = "warning" }'

for mistake in '[429] = "bad"|there is no reply .bad.; there are: busy, error' 'soon = "ok"|soon is no code or range' \
    '["599-500"] = "ok"|is no code or range' '[429] = "crowded"|there is no reply' '[-1] = "ok"|codes are 0 to'; do
    echo "return policy { probes = { check = { replies = { ${mistake%|*} } } } }" | configure -
    says "${mistake#*|}" simulate baton.xml crash server01
done
