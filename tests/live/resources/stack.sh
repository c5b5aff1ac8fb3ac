#!/bin/bash
# Tests Debian's agents Filesystem, IPaddr2 and nginx in containers.
# Then tests the same agents under a local batond, whose unit has a private mount namespace.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" /usr/lib/ocf/resource.d/heartbeat/nginx nginx fuser curl
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
mkdir "$LAB_DIR/files" && cat >"$LAB_DIR/files/nginx.conf" <<'END'
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {}
http { access_log /srv/data/access.log; server { listen 80; return 200 "$hostname\n"; } }
END
lab_make_loop_disk "$LAB_DIR/files" && lab_each lab_add_loop_disk /dev/disk0 && lab_each lab_on mkdir -p /var/log/nginx || exit 2

# The nginx agent kills all processes whose arguments contain its program and configuration.
resources="<resources>
  <ocf name='data' agent='Filesystem'>
    <set name='device' value='/dev/disk0'/><set name='directory' value='/srv/data'/><set name='fstype' value='ext4'/>
  </ocf>
  <ocf name='vip' agent='ocf:heartbeat:IPaddr2'><set name='ip' value='$LAB_FLOATING'/></ocf>
  <unit name='records'/>
  <ocf name='web' agent='nginx' port='80'>
    <set name='httpd' value='/usr/sbin/nginx'/><set name='configfile' value='/srv/data/nginx.conf'/>
  </ocf>
</resources>"
lab_configure_elements settle=1 failback=false fence=hook "on_gain=touch /run/gained" <<<"$resources"
is_mounted() { lab_on "$1" findmnt /srv/data; }
answers() { [ "$(lab_on client curl --silent --max-time 1 "http://$LAB_FLOATING/")" = "$1" ]; }
runs_on() { wait_for lab_all_well "$1" && answers "$1" && is_mounted "$1" && ! is_mounted "$2"; }
# shellcheck disable=SC2016  # for the server's shell
kill_master() { lab_on "$1" sh -c 'kill -KILL $(cat /run/nginx.pid)'; }

check "preflight passes" lab_preflight_passes
lab_write server02 /etc/fstab <<<'/dev/disk0 /srv/data ext4 nofail'
check "... but not with the disk in fstab" not lab_preflight_passes
lab_on server02 rm /etc/fstab

require "batond starts" lab_start_batond
require "all resources start on server01" runs_on server01 server02
require "a planned move" lab_baton failover --wait
require "... moves all" runs_on server02 server01
check "... and runs the hook" wait_for lab_on server02 test -e /run/gained

kill_master server02
check "workers without their master are a failure" wait_for lab_log_has 'restart in place done'
require "... which is repaired" runs_on server02 server01
check "... without a stop of the disk" not lab_log_has 'stop data on server02'
lab_on server02 sh -c 'umount --lazy /srv/data'
check "a file system that is gone is noticed" wait_for lab_log_has 'stop data on server02'
require "... and is mounted again, with all that needs it" runs_on server02 server01
lab_on server02 sh -c 'umount --lazy /srv/data'
require "the group moves if that happens again" runs_on server01 server02

require "server01 is prepared for a shutdown" wait_for lab_on server01 systemctl is-active "baton-$LAB_GROUP-shutdown"
lab_reboot server01
require "a reboot moves the group" runs_on server02 server01
check "... without a fence" not lab_log_has 'hook fence on server01: ok'
lab_stop_batond

lab_install_baton server02 || lab_broken "can't install Baton"
{ echo '[Service]'; sed -n '/^#User=root/,$s/^#//p' "$LAB_ROOT/tools/systemd/drop-in.conf"; } |
    lab_write server02 /etc/systemd/system/batond.service.d/root.conf
lab_write server02 /etc/baton/baton.xml <<END
<baton><group name="$LAB_GROUP">$resources
  <policy><set name="settle" value="1"/><set name="status_deadline" value="20"/></policy>
  <node name="server02" address="$(lab_address server02)"><local/></node>
</group></baton>
END
lab_on server02 sh -ec 'systemctl daemon-reload; systemctl start batond'
LAB_AT=server02
require "a local batond adopts the agents" wait_for lab_is_active server02
# The file system goes between its own monitor action and that of nginx. The repair's status check is then so slow that
# a periodic one overtakes it. The agent itself kills nginx, so that no monitor action that began earlier sees that.
before_monitor() { lab_on server02 sed -i "1a [ \"\$1\" != monitor ] || $2" "/usr/lib/ocf/resource.d/heartbeat/$1"; }
before_monitor Filesystem 'findmnt /srv/data >/dev/null || sleep 3'
before_monitor nginx '! mkdir /run/unmounted 2>/dev/null || { umount --lazy /srv/data; xargs kill -KILL </run/nginx.pid; }'
check "... and repairs them" wait_for lab_log_has 'restart in place done' || lab_log
check "... with the mounts of the machine" is_mounted server02
check "... so that nginx answers" wait_for answers server02
