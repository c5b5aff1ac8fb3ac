#!/bin/bash
# month.sh BUILD SERVICE: one of services/, or apache-php, lives through an ordinary month, and then through a power cut.
# The pair is prepared, and `baton new` guards it as it proposes.
# shellcheck disable=SC2034  # variables for the lab
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" socat logrotate
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
HERE=$LAB_ROOT/tests/live/stock NAME=${2:?the service}
LAB_GROUP=app LAB_CLIENT=$HERE/client LAB_CLIENT_EVERY_MS=400 LAB_BATON_SECONDS=200
export LAB_CLIENTS_CARD
# shellcheck source=tests/live/stock/site
. "$HERE/site"
definition=$HERE/services/$NAME
[ "$NAME" != apache-php ] || definition=$HERE/apache-php
# shellcheck source=/dev/null
. "$definition" && download_packages || exit 2
lab_enter systemd "$@"
lab_load groups

# shellcheck source=tests/live/everyday/ordinary-month
. "$HERE/../everyday/ordinary-month"
MONTH_PACKAGES=("${UPGRADED[@]}") MONTH_UNITS=("${UNITS[@]}") MONTH_TLS_UNITS=("${TLS_UNITS[@]}")
MONTH_DAEMON=${DAEMONS[-1]} MONTH_CONFIG=${FORGOTTEN:-/etc/systemd/system/${UNITS[0]}.service}
case $SERVICE_PROTOCOL in smtp | mail) MONTH_SENDMAIL=yes ;; esac
FORGOTTEN='' DATA=''

prepare_server() { install_service "$1" && run_on "$1" use_tls && month_record_units "$1"; }
guard() { guard_service --fence fence_lab --set server01/plug=server01 --set server02/plug=server02; }

machines_up
groups_make_fence || lab_broken "can't make the fence"
lab_write server03 /usr/sbin/fence_lab 755 <"$LAB_DIR/fence_lab" || lab_broken "can't install the fence"
require "$TITLE is installed" lab_parallel "${LAB_NODES[*]}" prepare_server
require "... with a certificate" month_issue_certificate
[ -z "$QUEUE" ] || require "its queue is on the share" share_queue
require "it starts without Baton" start_service
: >"$LAB_DIR/server03/runs-batond"
if [ -n "$ACCEPTED" ]; then
    require "baton new names its local files" not guard
    check "... and the command" output_has "baton accept app $ACCEPTED"
    require "they are accepted" lab_baton accept app "$ACCEPTED"
fi
require "baton new guards it" guard
[ -z "${LAB_VERBOSE:-}" ] || cat "$LAB_DIR/output"
lab_start_client
require "the standby is ready" wait_for lab_headline_has 'server02 is ready'
month_run
