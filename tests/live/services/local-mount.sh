#!/bin/bash
# batond runs as root under its own unit, which has private mounts. A command of a local node mounts a file system,
# and a unit then writes to it. The unit must see that file system, and not the directory below it.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
lab_install_baton server02 || lab_broken "can't install Baton"
{ echo '[Service]'; sed -n '/^#User=root/,$s/^#//p' "$LAB_ROOT/tools/systemd/drop-in.conf"; } |
    lab_write server02 /etc/systemd/system/batond.service.d/root.conf
printf '[Service]\nExecStart=/bin/sh -c "echo mail >/srv/data/written; exec sleep 999"\n' |
    lab_write server02 /etc/systemd/system/app.service
lab_write server02 /etc/baton/baton.xml <<END
<baton><group name="app">
  <resources>
    <commands name="data" start="mount -t tmpfs data /srv/data; touch /tmp/mounted"
      stop="! mountpoint -q /srv/data || umount /srv/data"
      status="test -e /tmp/mounted &amp;&amp; mountpoint -q /srv/data || exit 3"/>
    <unit name="app.service"/>
  </resources>
  <policy><set name="settle" value="1"/></policy>
  <node name="server02" address="$(lab_address server02)"><local/></node>
</group></baton>
END
lab_serve_on server01 && lab_on server02 sh -ec 'mkdir /srv/data; systemctl daemon-reload; systemctl start batond' ||
    lab_broken "can't start batond: $(lab_log server02)"

require "the unit writes" wait_for lab_on server02 test -s /srv/data/written
check "the machine has the mount" lab_on server02 findmnt /srv/data
lab_on server02 sh -c 'systemctl stop batond app; umount /srv/data'
check "nothing was written below the mount point" not lab_on server02 test -e /srv/data/written
