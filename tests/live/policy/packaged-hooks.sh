#!/bin/bash
# Runs the manual's hooks with Baton installed as its packages install it, so as the user baton-hooks. A hook that has
# failed is reported and repeated, and the role files of on_gain and on_standby are true after a power cut.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
LAB_SERVERS=(server01 server02 server03) LAB_NODES=(server01 server02) LAB_AT=server03
PAGE=baton-hooks.7
lab_load messages
lab_load manual
lab_up records
messages_listen
lab_install_baton server03 &&
    lab_write server03 /var/lib/baton/id 600 <"$LAB_DIR/controller/id" &&
    lab_write server03 /var/lib/baton/known_hosts <"$LAB_DIR/controller/known_hosts" &&
    lab_on server03 chown -R baton: /var/lib/baton || lab_broken "can't install Baton"

add_hook() { lab_write server03 "/etc/baton/hooks/$1" 755; }
status_has() { lab_baton status | tr '\n' ' ' | grep -Eq -- "$1"; }
has_role() { [ "$(lab_on "$1" cat /run/role)" = "$2" ]; }
name_is() { [ "$(lab_on server03 cat /var/lib/baton-hooks/name)" = "$1" ]; }
has_failed_hook() { lab_baton status --json | jq -e '[.. | .code? // empty] | index("hook-failed")' >/dev/null; }
lacks_failed_hook() { ! has_failed_hook; }

# configure [ELEMENT [SETTING]]
configure() {
    local login='<ssh user="root" identity="/var/lib/baton/id" known-hosts="/var/lib/baton/known_hosts"/>'
    lab_write server03 /etc/baton/baton.xml <<END
<baton>${1:-}<notify mail="ops@baton.test" server="$MAIL_SERVER"/>
  <group name="$LAB_GROUP">
    <resources>
      <address ip="$LAB_FLOATING/24"/><unit name="records.service" port="7000" expect="220"/>
    </resources>
    <share path="$LAB_SHARE"/><ping-host address="$(lab_address client)" port="9"/>
    <policy file="own.lua">
      <set name="on_gain" value="test ! -e /etc/refuse || { echo no gain >&amp;2; exit 1; }; echo MASTER >/run/role"/>
      <set name="on_standby" value="echo BACKUP >/run/role"/>
    </policy>
    <node name="server01" address="$(lab_address server01)">$login</node>
    <node name="server02" address="$(lab_address server02)">$login</node>
  </group>
</baton>
END
}

for event in completed adopted; do
    add_hook $event.d/40-dns <<'END'
#!/bin/sh
[ ! -e /etc/dns-is-away ] || { echo "the DNS server does not answer" >&2; exit 75; }
echo "$BATON_ACTIVE_NODE" >/var/lib/baton-hooks/name
END
done
manual_example $PAGE file 50-keep-out | add_hook completed.d/50-keep-out
lab_write server03 /etc/baton/own.lua <<<'return policy {}'
configure && lab_serve_on server01 >/dev/null && : >"$LAB_DIR/server03/runs-batond" || lab_broken "can't start the service"
require "batond starts" lab_on server03 systemctl start batond
require "server01 is active" wait_for lab_all_well server01
check "the name points at server01" wait_for name_is server01
check "server01 is MASTER" wait_for has_role server01 MASTER
check "server02 is BACKUP" wait_for has_role server02 BACKUP

# ---- A power cut, while the DNS server is away, on_gain fails, and hooks may give no command ----

lab_on server03 touch /etc/dns-is-away
lab_on server02 touch /etc/refuse
lab_power_off server01
require "Baton waits for a person" wait_for status_has confirm-stopped
lab_baton confirm-stopped "$LAB_GROUP" server01 --reason "it is off"
require "server02 takes over" wait_for lab_is_active server02
check "the status has the DNS hook's last line" wait_for status_has '40-dns.*the DNS server does not answer'
check "and the way to allow a command" wait_for status_has '50-keep-out.*role="operator"'
check "and the failure of on_gain" wait_for status_has "no gain.*hooks retry $LAB_GROUP on_gain"
lab_boot server01
check "server01 is BACKUP after its boot" wait_for has_role server01 BACKUP
check "a message names the hook" wait_for grep -rq 40-dns "$MAILBOX"
check "no message says that all is resolved" not grep -r '^Subject:.*resolved' "$MAILBOX"

lab_on server03 rm /etc/dns-is-away
check "the name follows by itself" wait_for name_is server02
check "a retry that fails says so" eval '! lab_baton hooks retry "$LAB_GROUP" on_gain'
lab_on server02 rm /etc/refuse
check "on_gain is run again" lab_baton hooks retry "$LAB_GROUP" on_gain
check "server02 is MASTER" has_role server02 MASTER

# ---- Hooks that give commands ----

configure '<hooks role="operator"/>'
require "the reload is accepted" lab_baton reload
check "the hook is run again" lab_baton hooks retry "$LAB_GROUP" completed.d/50-keep-out
check "server01 is in maintenance" status_has 'server01.*maintenance'
check "no hook has failed now" wait_for lacks_failed_hook
check "a hook can't create a token" eval '! lab_on server03 runuser -u baton-hooks -- baton token add mine --role operator'

manual_example $PAGE file 50-give-up | add_hook blocked.d/50-give-up
lab_write server03 /etc/baton/own.lua <<<'return policy { only_if = function() return false, "never" end }'
lab_baton maintenance "$LAB_GROUP" server01 --end
require "a policy forbids all moves" lab_baton reload
lab_on server02 chmod -x /opt/record-server
lab_kill_service server02
check "the blocked hook pauses the group" wait_for status_has 'giving up'
lab_on server02 chmod +x /opt/record-server
lab_baton resume
lab_await_write
