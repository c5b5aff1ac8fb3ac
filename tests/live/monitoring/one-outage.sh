#!/bin/bash
# The history, the metric and the messages have the client's outage, and its cause. All settings are the defaults.
#
#   one-outage.sh BUILD nginx|hot|cold      the last two are the standbys of the mail policy
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" nginx postfix
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
kind=${2:-nginx}
lab_load messages

if [ "$kind" = nginx ]; then
    SERVICE_PROTOCOL=http SERVICE_PORT=80 SERVICE_STANDBY=cold SERVICE_POLICY=default.lua
    SERVICE_SETTINGS=(unit=nginx.service port=80)
    service_start() { lab_on "$1" systemctl start nginx; }
    service_kill() { lab_kill_units "$1" nginx; }
    service_writers() { :; }
    lab_nothing_lost() { :; }
    prepare() { lab_on "$1" sh -c 'mkdir -p /var/log/nginx /var/www/html && hostname >/var/www/html/index.html'; }
    lab_machines && lab_each prepare && lab_start_client || lab_broken "can't set up nginx"
elif [ "$kind" = cold ]; then
    lab_load services/mail
    SERVICE_STANDBY=cold SERVICE_SETTINGS=(standby=cold)
    service_kill() { lab_kill_units "$1" 'postfix.*'; }
    prepare() { mail_configure "$1" && lab_on "$1" systemctl daemon-reload; }
    lab_machines && lab_each prepare && lab_start_client || lab_broken "can't set up Postfix"
else
    lab_up mail
fi
messages_listen
lab_configure fence=hook failback=false
sed -i "s,<group ,<notify mail='ops@example.com' server='$MAIL_SERVER'/>&," "$LAB_DIR/controller/baton.xml"
lab_serve_on server01 >/dev/null && lab_start_batond && wait_for lab_all_well server01 || lab_broken "no service"

incidents() { lab_baton history "$LAB_GROUP" --incidents --json | jq -e "[.incidents[] | select(.node == null)] | $1"; }
has_ended() { incidents "length == $1 and .[-1].ended_ms != null" >/dev/null; }
has_cause() { incidents '.[-1].cause' | grep -E -- "$1"; }
has_mailed_outage() {
    local ms words
    ms=$(incidents '.[-1].outage_ms') words="about $(((ms + 500) / 1000)) s"
    [ "$ms" -ge 1000 ] || words='less than 1 s'
    wait_for messages_expect "(resolved|still needs repair).*Cause: [^:]*$1.*Outage: $words"
}
is_metric_right() {
    local seconds
    seconds=$(lab_baton check --format prometheus | awk '/^baton_outage_seconds_total/ { print $2 }')
    incidents "map(.outage_ms) | add / 1000 - $seconds | fabs < 0.05"
}
# The mail probes run only every 16 s, so an outage must not count from their last pass.
is_probe_old() { [ "$kind" = nginx ] || lab_status 'any(.nodes[].probes[]; .name == "smtp" and .age_ms > 10000)'; }

count=$(incidents length)
ends() { require "$1 ends" wait_for has_ended $((++count)); }

wait_for is_probe_old && lab_kill_service server01
ends "a kill"
check "... its cause is the kill" has_cause ' on server01 was killed'
check "... a message has that outage and cause" has_mailed_outage 'on server01 was killed'
check "... and says what to do" grep -r '^Nothing is urgent.*logs of server01' "$MAILBOX"

if lab_is_active server02; then # A hot standby takes over if the restart is too slow.
    wait_for lab_all_well server02 && lab_baton failback --wait >/dev/null
    ends "a move back"
fi

wait_for lab_all_well server01 && lab_baton failover --wait >/dev/null
ends "a planned move"

wait_for lab_all_well server02 && lab_reboot server02
ends "a reboot"
check "... its cause is the reboot" has_cause '^"server02 .*rebooted'
check "... a message has that outage and cause" has_mailed_outage 'server02 .*rebooted'

wait_for lab_all_well server01 && wait_for is_probe_old && lab_power_off server01
ends "a power cut"
check "... its cause is the server" has_cause '^"server01 .*lost power'
check "... a message has that outage and cause" has_mailed_outage 'server01 .*lost power'

check "no outage is only an upper bound" incidents 'all(.outage_at_most == null)'
check "the metric is the sum of the history" is_metric_right
lab_await_write && lab_read_incidents
check "each outage is within 2 s of the client's" "$LAB_HERE/judge" history "$LAB_DIR/evidence" 2
lab_baton history "$LAB_GROUP"
"$LAB_HERE/judge" moves "$LAB_DIR/evidence"
