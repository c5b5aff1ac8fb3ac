#!/bin/bash
# During a drill, the service uses hundreds of files with long names. That is a finding, and keeps no fence from running.
# shellcheck disable=SC2016  # for the servers
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/../web/common"
lab_enter systemd "$@"
web_up
drill() { lab_baton drill --wait >"$LAB_DIR/said" 2>&1; }
is_served_by() { [ "$(get "http://$LAB_FLOATING/")" = "$1" ]; }

write_both /opt/site/start <<'END'
long=$(printf %0240d 0)
for i in $(seq 390); do
    mkdir -p "/var/lib/site/$i/$long/$long" && echo 1 >"/var/lib/site/$i/$long/$long/state"
done
cat /opt/site/*/*/*
exec python3 -m http.server -d /opt/site 80
END
write_both /etc/systemd/system/site.service <<'END'
[Service]
ExecStart=sh /opt/site/start
END
on_both 'long=$(printf %0240d 0); mkdir -p /opt/site/$long/$long; cd /opt/site/$long/$long; touch $(seq 390)
    uname -n >/opt/site/index.html; systemctl daemon-reload'
on server01 'systemctl start site'
wait_for get "http://$(lab_address server01)/" >/dev/null
require "a service is guarded" new --unit site --port 80 --no-observe

lab_write server03 /usr/local/bin/fence_lab 755 <<'END'
#!/bin/sh
cd /var/lib/baton-hooks && eval "$(grep -E '^(plug|action)=')"
case $action in
status) [ ! -e "$plug" ] || { echo 'Status: OFF' && exit 2; } ;;
off) touch "$plug" ;;
esac
END
plugs=$(printf '<set node="%s" name="plug" value="%s"/>' server01 1 server02 2)
lab_on server03 sed -i "s,</resources>,&<fence kind='agent' agent='/usr/local/bin/fence_lab'>$plugs</fence>," /etc/baton/baton.xml
require "the group gets a fence" lab_baton reload
require "... and is ready" wait_for is_ok

check "the drill fails" not drill
check "... and names their directory" has_said 'writes in /var/lib/site'
check "... before anything has moved" not lab_log_has 'move begins'
check "that is a warning" wait_for not is_ok
lab_on server03 systemctl restart batond
lab_baton preflight >"$LAB_DIR/said"
check "... which a restart keeps" has_said 'writes in /var/lib/site'
require "batond has adopted the service" wait_for lab_headline_has 'runs on server01'
lab_on server03 sed -i 's,</policy>,<set name="accepted" value="/var/lib/site"/>&,' /etc/baton/baton.xml
require "the files are declared to be no data" lab_baton reload
require "... so that the standby may take over" wait_for lab_is_in_state server02 Standby

lab_power_off server01
check "the standby takes over" wait_for is_served_by server02
check "... after the power-off" lab_on server03 test -e /var/lib/baton-hooks/1
