#!/bin/bash
# <fence kind="hyper-v"> with a real batond: two modelled Windows guests on two modelled Hyper-V hosts. The standby
# starts only after Get-VM has shown the state Off.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"

is_ready() { # SERVER: it is active, and the other node is a standby
    status_is ".active_node == \"$1\" and .move == null and ([.nodes[].state] | sort) == [\"Active\", \"Standby\"] and
        any(.nodes[] | select(.owns_group) | .probes[]; .name == \"service\" and .status == \"ok\")"
}
has_sequence() { # LIST: the expected sequence of VM power changes and service starts
    lua 'local list = {}
        for _, line in ipairs(lab.log) do list[#list + 1] = line:match ": vm " and line or line:match ".* Running$" end
        return table.concat(list, "; ")' | tee /dev/stderr | grep -qxF -- "$1"
}
# Baton switches the VM on a few seconds after the fence, whether or not the other node's start has ended.
has_fenced_first() { # VM NEW_SERVER
    local start="$2: service MailService Running"
    has_sequence "$1 Off; $start; $1 Running" || has_sequence "$1 Off; $1 Running; $start"
}
# Until Baton has checked what starts at boot, a fence leaves the node off.
knows_boot() { status_is 'all(.nodes[]; tostring | contains("nothing starts at boot"))'; }
preflight_reports() { # OUTCOME TEXT: for the fence check of server01
    baton preflight --json --config "$work/baton.xml" | jq '.groups[0].checks[] | select(.name == "fence-1" and .node == "server01")' |
        tee /dev/stderr | jq -es --arg outcome "$1" --arg text "$2" 'any((.outcome == "ok") == ($outcome == "ok") and (.detail | contains($text)))'
}

# configure SECRET [FENCE]: writes baton.xml. server01's VM has the node's name; server02's VM name needs quoting.
configure() {
    cat >"$work/baton.xml" <<END
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/><log to="stderr"/><api enabled="no"/>
  $(hosts_secrets)<secret name="wrong" file="$work/share.secret"/>
  <group name="mail">
    <resources><service name="MailService" port="25" expect="220"/></resources><fencing-tokens keep="no"/>
    <fence kind="hyper-v">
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

hosts_start hv01=127.0.0.4 hv02=127.0.0.5 server03=127.0.0.6 || { echo "the lab does not start"; exit 1; }
mkdir "$work/hooks" "$work/state" && cp -R "$top/lua" "$top/policies" "$work/" && chmod -R go-w "$work/lua" "$work/policies" || exit 1
hosts_as_documented
change 'lab.hurry() lab.open_ports()
    for _, host in ipairs(lab.list) do host.ports = { { address = "0.0.0.0", port = 25, service = "MailService" } } end'
lua 'lab.one = { name = "SERVER01", state = "Running", guest = "server01" }
    lab.hv01.vms = { lab.one }
    lab.hv02.vms = { { name = "Bob'\''s 2", state = "Off" }, { name = "Bob'\''s [2]*", state = "Running", guest = "server02" } }' >/dev/null

require "a node without a host" is_refused '' 'there are several hosts: add <set node="server02"'
require "an unknown host" is_refused '<set name="host" value="hv03"/>' 'there is no <host> "hv03" for server02'
require "an unknown setting" is_refused '<set name="name" value="x"/>' 'must be "host" or "vm"'
require "one virtual machine for both" is_refused '<set name="host" value="hv01"/><set name="vm" value="x"/>' 'are both the virtual machine'

configure windows
require "preflight without batond" preflight_reports ok "the power is on"
lua 'lab.one.state = "Off"' >/dev/null
require "... finds a virtual machine that is not the node" preflight_reports failed "another machine"
lua 'lab.one.state = "Running"' >/dev/null

configure wrong
start_batond
require "batond adopts the service" wait_for is_ready server01
require "... and may switch both nodes on after a fence" wait_for knows_boot
require "preflight with batond finds a wrong password" preflight_reports failed "hv01: the account baton is refused"

# ---- server01's VM is Saved; only the state Off proves a fence ------------------------------------

fence_has_logged() { grep -F 'not proven off' "$work/batond.log" | grep -F -- "$1"; }
is_blocked_by() { # TEXT
    wait_for fence_has_logged "$1" && wait_for status_is '.blocked | tostring | test("unconfirmed")' && has_sequence ''
}
retry_with() { lua "$1" >/dev/null && run_baton resume mail >/dev/null; }

lua 'lab.log, lab.one.state, lab.server01.faults.down = {}, "Saved", true' >/dev/null
require "a wrong password blocks the failover" is_blocked_by "the account baton is refused"
lua 'lab.hv01.vms = {}' >/dev/null
configure windows
require "a reload corrects it" run_baton reload
retry_with ''
require "an unknown virtual machine blocks the failover" is_blocked_by "no virtual machine named 'server01'"
retry_with 'lab.hv01.vms = { { name = "server01", state = "Off" }, lab.one }'
require "two virtual machines of the same name block the failover" is_blocked_by "several virtual machines named 'server01'"
retry_with 'lab.hv01.vms = { { name = "server01", state = "Off", replication = "Replica" } }'
require "a replica blocks the failover" is_blocked_by "only a replica"
retry_with 'lab.hv01.vms = { { name = "server01", state = "Off", status = "InService MigratingVirtualMachine" } }'
require "so does the old copy of a migration" is_blocked_by "is being migrated"
retry_with 'lab.hv01.vms, lab.hv01.faults["remove-vmsavedstate"] = { lab.one }, "denied"'
require "a saved state that can't be deleted blocks the failover" is_blocked_by "Access is denied"
retry_with 'lab.hv01.faults = {}'
require "the saved state is deleted, and server01 returns as the standby" wait_for is_ready server02
require "... after the fence" has_fenced_first "hv01: vm SERVER01" server02

# ---- server02 runs on the other host, and is cut off ----------------------------------------------

lua 'lab.log, lab.server02.faults.down = {}, true' >/dev/null
require "server01 takes over, and server02 returns" wait_for is_ready server01
require "... after the fence" has_fenced_first "hv02: vm Bob's [2]*" server01
require "preflight with batond" preflight_reports ok "the power is on"

plan_replacement() { run_baton replace server01 127.0.0.6 --config "$work/baton.xml" --dry-run "$@" 2>&1; }
needs_vm() { grep -F -- '--set vm=VALUE' <<<"$(plan_replacement --set host=hv01)"; }
require "a new server's own name is not taken for its virtual machine" needs_vm
require "... which the administrator names" plan_replacement --set host=hv01 --set vm=third

stop_batond
require "no shell is left on a host" test "$(lua 'return lab.counts "hv01" .. "; " .. lab.counts "hv02"')" = \
    "0 shells, 0 commands; 0 shells, 0 commands"
ok "SmarterMail never ran on both servers" never_two
finish
