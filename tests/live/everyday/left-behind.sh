#!/bin/bash
# A drill finds what a move would leave behind, and what differs on the standby, without knowing the service. The
# standby is not ready until each finding is cured or accepted.
# shellcheck disable=SC2016  # for the servers
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" /usr/lib/ocf/resource.d/heartbeat/Filesystem fuser nft
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/../web/common"
lab_enter systemd "$@"
web_up
preflight() { lab_baton preflight --json | jq -r '.. | strings' >"$LAB_DIR/said"; }
drill() { lab_baton drill --wait >"$LAB_DIR/said" 2>&1; }
passes() { drill || ! cat "$LAB_DIR/said"; }
edit() { lab_on server03 sed -i "$1" /etc/baton/baton.xml && lab_baton reload; }
is_served_by() { [ "$(get "http://$LAB_FLOATING/")" = "$1" ]; }
is_doubted() { not lab_headline_has 'is ready'; }

# The service writes its state only when it stops, from a mount namespace of its own.
write_both /etc/systemd/system/site.service <<'END'
[Service]
ProtectSystem=strict
ReadWritePaths=/var/lib/site
ExecStart=sh -c 'cat /opt/site/theme /opt/site/keys/*; trap "echo 1 >/var/lib/site/state; exit" TERM; for port in 80 81; do python3 -m http.server -d /opt/site $$port & done; wait'
END
on_both 'mkdir -p /opt/site/keys /var/lib/site; uname -n | tee /opt/site/index.html >/opt/site/theme
    echo key >/opt/site/keys/key; chown -R nobody /opt/site/keys; systemctl daemon-reload'
on server01 'systemctl start site'
on server02 'echo old >/opt/site/theme'
wait_for get "http://$(lab_address server01)/" >/dev/null
require "a service is guarded" new --unit site --port 80 --no-observe
check "its standby is untested" wait_for lab_headline_has 'server02 is ready, but untested.*baton drill shop'
check "... which is no alarm" lab_baton check

check "the first drill fails" not drill
check "... and names the data" has_said 'what the service writes in /var/lib/site'
check "... before anything has moved" not lab_log_has 'move begins'
check "... and leaves no tracer" on server01 '! systemctl list-units --all | grep baton-drill && ! ls -d /run/baton-drill*'
check "the standby is not ready" is_doubted
lab_on server03 systemctl restart batond
preflight
check "after a restart, preflight still names the data" has_said 'what the service writes in /var/lib/site'
check "... and the file that differs" has_said '/opt/site/theme: the content differs'

on server02 'uname -n >/opt/site/theme'
ip netns exec server02 nft 'table inet site { chain input { type filter hook input priority 0; tcp dport 81 reject; }; }'
lab_baton accept shop /var/lib/site
check "with both settled, the standby is ready" wait_for is_ok
check "the second drill fails" not drill
check "... at a closed port" has_said 'port 81 did not answer at the floating address on server02'
check "... and has moved back" is_served_by server01
check "the standby is not ready" is_doubted

ip netns exec server02 nft delete table inet site
check "the third drill passes" passes
check "... and the standby is tested" lab_headline_has 'server02 is ready\.'
on server02 'chmod 600 /opt/site/theme'
preflight
check "a file that the service may be unable to read is a finding" has_said '/opt/site/theme: the restricted access is only on server02'
on server02 'chmod 644 /opt/site/theme'
preflight # A finding stays until its check passes.
on server02 'ln -sf /etc/shadow /opt/site/keys/key; chown -h nobody /opt/site/keys/key'
preflight
check "later drift shows without a drill" has_said '/opt/site/keys/key'
check "... and no link is followed as root" not grep -F '(root' "$LAB_DIR/said"
on server02 'rm /opt/site/keys/key; echo key >/opt/site/keys/key'
on_both 'echo Nice=1 >>/etc/systemd/system/site.service; systemctl daemon-reload'
preflight
check "after a change of the software it is untested again" wait_for lab_headline_has 'ready, but untested'
lab_baton drill >/dev/null
has_tracer() { on server01 'test -e /run/baton-drill-shop'; }
require "another drill observes" wait_for has_tracer
check "... as the status says" eval 'lab_baton status | grep "drill.*under way"'
lab_on server03 systemctl restart batond
check "without batond, the tracer ends by itself" wait_for not has_tracer
require "the group is removed" lab_baton remove shop --yes
on_both "systemctl stop site; ip address flush to $LAB_FLOATING; mkdir -p /srv/disk /var/www/html"

mkdir -p "$LAB_DIR/seed/html" && echo disk >"$LAB_DIR/seed/html/index.html"
lab_make_loop_disk "$LAB_DIR/seed" && lab_each lab_add_loop_disk /dev/sdx || lab_broken "there is no loop device"
on server01 'mount /dev/sdx /srv/disk; mount --bind /srv/disk/html /var/www/html; systemctl start nginx'
LAB_GROUP=files
require "a site on a bind mount is guarded" new --shape disk --device /dev/sdx --directory /srv/disk --unit nginx --no-observe
check "a drill fails" not drill
check "... and names the site" has_said '/var/www/html/index.html is only on server01'
edit 's,</ocf>,&<ocf name="html" agent="Filesystem"><set name="device" value="/srv/disk/html"/><set name="directory" value="/var/www/html"/><set name="fstype" value="none"/><set name="options" value="bind"/></ocf>,'
check "as a resource, the mount is no finding" wait_for is_ok
check "... and moves" lab_baton failover --wait
check "... with the site" wait_for is_served_by disk
