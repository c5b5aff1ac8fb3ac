#!/bin/bash
# Two groups use the same servers with different logins. Each group's commands must run under that group's login.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_serve_on server01 || lab_broken "can't start the service"
{
    lab_group_xml "${LAB_QUICK[@]}"
    # shellcheck disable=SC2034  # for the lab
    SERVICE_SETTINGS=('start=id -un >/tmp/cache' 'stop=rm -f /tmp/cache'
        'status=test -e /tmp/cache || exit 3')
    LAB_GROUP=cache LAB_LOGIN=root LAB_INTERFACE='' lab_group_xml timeout=3 | sed '/<share/d'
} | lab_configure_groups
lab_start_batond && wait_for lab_on server01 test -s /tmp/cache || lab_broken "the second group does not start"

check "the second group's command ran as root" lab_on server01 sh -c 'cat /tmp/cache; grep -qx root /tmp/cache'
