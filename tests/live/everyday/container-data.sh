#!/bin/bash
# container-data.sh BUILD docker|podman: a drill finds the data of a container, unless that is on the share.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
download "$2" || exit 2
lab_enter systemd "$@"
runtime=$2 LAB_NO_HARM='' LAB_BATON_SECONDS=120
compose_up "$runtime"

observe() { lab_baton drill "$LAB_GROUP" --observe --wait 2>&1 | tee "$LAB_DIR/drill"; return "${PIPESTATUS[0]}"; }
finds() { not observe && grep -E "leave behind .* $1" "$LAB_DIR/drill"; }
passes() { observe && lab_status '.data.observed and .data.finding == null'; }
# set_options OPTIONS: the project starts again with these further options of Redis.
set_options() {
    lab_baton stop "$LAB_GROUP" &&
        lab_each on "sed -i 's,\(--syslog-ident server0.\).*,\1 $1,' /opt/app/docker-compose.yml" &&
        lab_baton start "$LAB_GROUP" && lab_await_write && wait_for lab_is_active server01
}
install_unit() {
    printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes WorkingDirectory=/opt/app "ExecStart=$runtime-compose up -d" \
        "ExecStop=$runtime-compose down" | lab_write "$1" /etc/systemd/system/app.service
}

lab_each on "mkdir /opt/local; sed -i 's,volumes: .,&\"/opt/local:/local\"\, ,' /opt/app/docker-compose.yml"
on server01 "mkdir /opt/other; $runtime run -d -v /opt/other:/data localhost/app $REDIS other" >/dev/null
lab_each install_unit
for resource in "unit name='app.service'" "compose directory='/opt/app'"; do
    guard_resources "<$resource port='6379'/>"
    check "$resource: data on the share, and another container, are no finding" passes
    require 'the options are changed' set_options '--logfile /local/a'
    check "... but a local volume is" finds /opt/local/a
    require 'the options are changed' set_options '--logfile /a'
    check "... and so is a file in the container" finds /opt/images
    require 'the options are removed' set_options ''
    check '... until the next observation' passes
    check "Baton has only waited" not lab_log_has 'failover begins\|restart in place'
    lab_baton stop "$LAB_GROUP" && lab_stop_batond && rm -r "$LAB_DIR/controller/state"
    lab_each on 'rm -rf /var/lib/baton-fencing-tokens'
done
