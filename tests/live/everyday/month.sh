#!/bin/bash
# month.sh BUILD postgresql|postfix|hot-mail|docker [EVENTS]: plays random ordinary events (67) at default settings, with
# a power fence. hot-mail is the mail tutorial's hot standby, which has no fence.
# Baton must add no outage: it never stops the service, and clients write again as soon as an event has ended.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
case $2 in
postgresql) download_postgresql ;;
postfix) download postfix postfix ;;
hot-mail) download hot-mail postfix dovecot-core ;;
*) download "$2" ;;
esac || exit 2
lab_enter systemd "$@"
service=$2 seed=${BATON_SEED:-$RANDOM}
echo "to repeat: BATON_SEED=$seed $0 $*"
case $service in
postgresql)
    postgresql_up && guard_resources "<unit name='${SERVICE_UNITS[0]}' port='5432'/>"
    ;;
postfix)
    lab_load services/mail
    # shellcheck disable=SC2034  # for the lab
    SERVICE_STANDBY=cold
    lab_machines && lab_each mail_configure || lab_broken "can't install Postfix"
    # The lab's servers lack the record of which units were once enabled, so an upgrade would enable Postfix.
    lab_each on 'DPKG_MAINTSCRIPT_PACKAGE=postfix deb-systemd-helper enable postfix.service
        SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet disable postfix'
    lab_start_client && guard_resources "<unit name='postfix.service' port='25'/>"
    ;;
hot-mail)
    lab_up mail
    lab_configure
    require "batond starts" lab_start_batond
    require "server01 serves" settles_on server01
    ;;
docker) compose_up docker && guard_resources "<compose directory='/opt/app' port='6379'/>" ;;
esac

# control SERVER UNIT_VERB COMPOSE_ARGUMENTS: a standby has nothing to reload, which is an error.
control() {
    case $service in
    docker) on "$1" "cd /opt/app; docker-compose $3" ;;
    hot-mail) on "$1" "systemctl $2 ${SERVICE_UNITS[*]}" ;;
    *) on "$1" "systemctl $2 ${SERVICE_UNITS[0]}" ;;
    esac || [ "$1" = server02 ]
}
interrupt() { if [ "$2" = server01 ]; then lab_ask "$@"; else "$@"; fi; }

# Each event takes a server, and a number of seconds from 1 to 3.
upgrade() { interrupt install_debs "$1" "$service" "$([ "$service" != docker ] || echo docker.io)"; }
recreate() { [ "$1" = server02 ] || interrupt control "$1" try-restart 'up -d --force-recreate'; }
restart() { interrupt control "$1" restart restart; }
reload() { control "$1" reload 'kill -s HUP'; }
reload_systemd() { on "$1" 'systemctl daemon-reexec; systemctl restart ssh'; }
reboot_standby() { lab_reboot server02; }
reboot_controller() { lab_stop_batond && lab_cut controller && sleep "$2" && lab_reconnect && lab_start_batond; }
stall() { lab_stall "$@"; }
cut_server() { lab_cut "$1" && sleep "$2" && lab_reconnect; }
cut_controller() { lab_cut controller "$1" && sleep $((4 * $2)) && lab_reconnect; }
events=(upgrade restart recreate reload rotate_logs reload_systemd reboot_standby reboot_controller stall cut_server cut_controller)

# Events are hours apart, so Baton has seen each node since the last one.
is_calm() {
    lab_all_well server01 && lab_status 'all(.nodes[]; .healthy == "yes" and all(.probes[]; .last != "fail"))' || return
    case $service in postgresql | postfix) is_barred server02 ;; esac
}

RANDOM=$seed plan=()
for ((i = 0; i < ${3:-67}; i++)); do plan+=("${events[RANDOM % ${#events[@]}]} server0$((1 + RANDOM % 2)) $((1 + RANDOM % 3))"); done
for event in "${plan[@]}"; do
    require "all is well before: $event" wait_for is_calm
    # shellcheck disable=SC2086  # a command with arguments
    require "$event" $event
    require "the client writes after: $event" lab_await_write
    require "Baton has not intervened after: $event" has_not_intervened
done
check "all is well in the end" wait_for is_calm
