#!/bin/bash
# <fence kind="hyper-v"> with a real batond: two modelled Windows guests on two modelled Hyper-V hosts. The standby
# starts only after Get-VM has shown the state Off.
set -u
build=$(cd "${1:-build}" && pwd) || exit 1
top=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/live/support/windows-hosts
. "$top/tests/live/support/windows-hosts"
missing=$(hosts_missing /usr/bin/python3)
[ -z "$missing" ] || { echo "skipped: $missing"; exit 77; }
work=$(mktemp -d "${TMPDIR:-/tmp}/hyper-v-XXXXXX") && chmod 755 "$work" || exit 1
passed=0 batond='' greeters=()
trap 'kill $batond "${greeters[@]}" 2>/dev/null; hosts_stop; rm -rf "$work"' EXIT

# Each step depends on the one before, so the first failure ends the test.
check() { # WHAT COMMAND…
    "${@:2}" >"$work/said" 2>&1 || { echo "FAILED: $1" && tail -n 20 "$work"/{said,lab.log,batond.log}; baton why; exit 1; }
    passed=$((passed + 1))
}
wait_for() { # SECONDS COMMAND…
    local end=$((SECONDS + $1))
    until "${@:2}" >/dev/null 2>&1; do
        [ $SECONDS -le $end ] || { "${@:2}"; return 1; }
        sleep 0.2
    done
}
baton() { "$build/tools/baton/baton" "$1" --socket "$work/control.sock" "${@:2}"; }
status_is() { baton status --json | jq -en "input | .groups[0] | $1"; } # FILTER
is_ready() { # SERVER: it serves, and the other one could take over
    status_is ".active_node == \"$1\" and .move == null and ([.nodes[].state] | sort) == [\"Active\", \"Standby\"] and
        any(.nodes[] | select(.owns_group) | .probes[]; .name == \"service\" and .status == \"ok\")"
}
changes_are() { # LIST: of virtual machines and services, in their order
    lua 'local list = {}
        for _, line in ipairs(lab.log) do list[#list + 1] = line:match ": vm " and line or line:match ".* Running$" end
        return table.concat(list, "; ")' | tee /dev/stderr | grep -qxF -- "$1"
}
preflight_says() { # OUTCOME TEXT: of the fence of server01
    baton preflight --json --config "$work/baton.xml" | jq '.groups[0].checks[] | select(.name == "fence-1" and .node == "server01")' |
        tee /dev/stderr | jq -es --arg outcome "$1" --arg text "$2" 'any((.outcome == "ok") == ($outcome == "ok") and (.detail | contains($text)))'
}

# configure SECRET [FENCE]: server01 is a virtual machine of its own name, and the name of server02 needs quotes.
configure() {
    cat >"$work/baton.xml" <<END
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/><log to="stderr"/><api enabled="no"/>
  $(hosts_secrets)<secret name="wrong" file="$work/share.secret"/>
  <group name="mail">
    <resources><service name="MailService" port="$((port + 2))" expect="220"/></resources><marks keep="no"/>
    <fence kind="hyper-v" timeout="12">
      <host name="hv01" address="127.0.0.4"><winrm user="baton" password="$1" port="$port"/></host>
      <host name="hv02" address="127.0.0.5"><winrm user="baton" password="windows" port="$port"/></host>
      <set node="server01" name="host" value="hv01"/>
      ${2-<set node=\"server02\" name=\"host\" value=\"hv02\"/><set node=\"server02\" name=\"vm\" value=\"Bob&apos;s [2]*\"/>}
    </fence>
    <policy><set name="restarts" value="0"/><set name="failback" value="false"/></policy>
    $(hosts_nodes)
  </group>
</baton>
END
}
is_refused() { # FENCE TEXT
    configure windows "$1"
    ! "$build/core/programs/batond/batond" --check --config "$work/baton.xml" >"$work/error" 2>&1 && cat "$work/error" &&
        grep -F -- "$2" "$work/error"
}

hosts_start hv01=127.0.0.4 hv02=127.0.0.5 || { echo "the lab does not start"; exit 1; }
mkdir "$work/hooks" "$work/state" && cp -R "$top/lua" "$top/policies" "$work/" && chmod -R go-w "$work/lua" "$work/policies" &&
    : >"$work/batond.log" || exit 1
hosts_as_documented >/dev/null
for i in 1 2; do
    hosts_greet $((port + 2)) 127.0.0.$((i + 1)) "local host = lab.server0$i
        return not host.faults.down and host.services.MailService.status == 'Running' and host.name or ''"
    greeters+=("$greeter")
done
lua 'lab.one = { name = "SERVER01", state = "Running", guest = "server01" }
    lab.hv01.vms = { lab.one }
    lab.hv02.vms = { { name = "Bob'\''s 2", state = "Off" }, { name = "Bob'\''s [2]*", state = "Running", guest = "server02" } }' >/dev/null

check "a node without a host" is_refused '' 'there are several hosts: add <set node="server02"'
check "an unknown host" is_refused '<set name="host" value="hv03"/>' 'there is no <host> "hv03" for server02'
check "an unknown setting" is_refused '<set name="name" value="x"/>' 'must be "host" or "vm"'
check "one virtual machine for both" is_refused '<set name="host" value="hv01"/><set name="vm" value="x"/>' 'are both the virtual machine'

configure windows
check "preflight without batond" preflight_says ok "the power is on"
lua 'lab.one.state = "Off"' >/dev/null
check "... finds a virtual machine that is not the node" preflight_says failed "another machine"
lua 'lab.one.state = "Running"' >/dev/null

configure wrong
"$build/core/programs/batond/batond" --config "$work/baton.xml" </dev/null >"$work/batond.log" 2>&1 9>&- &
batond=$!
check "batond takes charge" wait_for 60 is_ready server01
check "preflight with batond finds a wrong password" preflight_says failed "hv01: the account baton is refused"

# ---- server01 is saved, and nothing but Off is proof ----------------------------------------------

fence_has_said() { grep -F 'not proven off' "$work/batond.log" | grep -F -- "$1"; }
is_blocked_by() { # TEXT
    wait_for 60 fence_has_said "$1" && wait_for 30 status_is '.blocked | tostring | test("unconfirmed")' && changes_are ''
}
retry_with() { lua "$1" >/dev/null && baton resume mail >/dev/null; }

lua 'lab.log, lab.one.state, lab.server01.faults.down = {}, "Saved", true' >/dev/null
check "a wrong password" is_blocked_by "the account baton is refused"
lua 'lab.hv01.vms = {}' >/dev/null
configure windows
check "a reload corrects it" baton reload
retry_with ''
check "an unknown virtual machine" is_blocked_by "no virtual machine named 'server01'"
retry_with 'lab.hv01.vms = { { name = "server01", state = "Off" }, lab.one }'
check "two of that name" is_blocked_by "several virtual machines named 'server01'"
retry_with 'lab.hv01.vms = { { name = "server01", state = "Off", replication = "Replica" } }'
check "a replica" is_blocked_by "only a replica"
retry_with 'lab.hv01.vms, lab.hv01.faults["remove-vmsavedstate"] = { lab.one }, "denied"'
check "a saved state that stays" is_blocked_by "Access is denied"
retry_with 'lab.hv01.faults = {}'
check "the saved state is deleted, and server01 returns as the standby" wait_for 60 is_ready server02
check "... in this order" changes_are "hv01: vm SERVER01 Off; server02: service MailService Running; hv01: vm SERVER01 Running"

# ---- server02 runs on the other host, and is cut off ----------------------------------------------

lua 'lab.log, lab.server02.faults.down = {}, true' >/dev/null
check "server01 takes over, and server02 returns" wait_for 60 is_ready server01
check "... in this order" changes_are "hv02: vm Bob's [2]* Off; server01: service MailService Running; hv02: vm Bob's [2]* Running"
check "preflight with batond" preflight_says ok "the power is on"

kill "$batond" && wait "$batond"
batond=''
check "no shell is left on a host" test "$(lua 'return lab.counts "hv01" .. "; " .. lab.counts "hv02"')" = \
    "0 shells, 0 commands; 0 shells, 0 commands"
echo "$passed passed, 0 failed"
