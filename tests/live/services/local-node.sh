#!/bin/bash
# server02 is <local/> for the batond in its own unit. That needs root, and then works like a node over ssh.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck disable=SC2034  # for the lab
LAB_AT=server02
lab_up records
lab_install_baton server02 && lab_serve_on server01 &&
    lab_write server02 /var/lib/baton/id 600 <"$LAB_DIR/controller/id" &&
    lab_write server02 /var/lib/baton/known_hosts <"$LAB_DIR/controller/known_hosts" &&
    lab_on server02 chown -R baton: /var/lib/baton || lab_broken "can't install Baton"
lab_write server02 /etc/baton/baton.xml <<END
<baton><group name="$LAB_GROUP">
  <resources>
    <address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/>
    <unit name="records.service" port="$SERVICE_PORT"/>
  </resources>
  <policy><set name="every" value="0.5"/><set name="settle" value="1"/><set name="on_gain" value="touch /run/gained"/></policy>
  <node name="server01" address="$(lab_address server01)">
    <ssh user="root" identity="/var/lib/baton/id" known-hosts="/var/lib/baton/known_hosts"/>
  </node>
  <node name="server02" address="$(lab_address server02)"><local/></node>
</group></baton>
END

check "batond does not start as the user baton" not lab_on server02 systemctl start batond
lab_on server02 systemctl stop batond
check "... and names the replacement" wait_for lab_log_has 'Write <ssh user="root"/> instead'
check "root's check fails too" not lab_on server02 batond --config /etc/baton/baton.xml --check
check "... for the same reason" output_has "needs root's rights"

{ echo '[Service]'; sed -n '/^#User=root/,$s/^#//p' "$LAB_ROOT/tools/systemd/drop-in.conf"; } |
    lab_write server02 /etc/systemd/system/batond.service.d/root.conf
require "batond starts as root" lab_on server02 sh -ec 'systemctl daemon-reload; systemctl start batond'
require "... and adopts the service" wait_for lab_all_well server01
check "the local standby is guarded" wait_for lab_on server02 test -d /usr/local/lib/systemd/system/records.service.d
require "the service moves to the local node" lab_baton failover --wait
check "... and the client follows" wait_for lab_served_by server02
require "the local node gets the shutdown unit" wait_for lab_on server02 systemctl is-active "baton-$LAB_GROUP-shutdown"
check "on_gain has run" wait_for lab_on server02 test -e /run/gained
check "systemctl reload" lab_on server02 systemctl reload batond
lab_reboot server02
check "a reboot hands the service over" wait_for lab_served_by server01
