#!/bin/bash
# An idle group does not run systemctl at every status check, but still detects changes that no probe can see.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
for host in "${LAB_SERVERS[@]}"; do
    # shellcheck disable=SC2016  # for that script
    printf '#!/bin/sh\n: >/run/asked\nexec /usr/bin/systemctl "$@"\n' | lab_write "$host" /usr/local/bin/systemctl 755
done
LAB_GROUP_XML='<readiness enabled="no"/>'
lab_guard "${LAB_QUICK[@]}" every=0.3

is_idle() { lab_on "$1" sh -c 'rm /run/asked; sleep 2; [ ! -e /run/asked ]'; }
notices() { # WHAT SERVER COMMAND FILTER
    require "systemctl is not run on idle $2" wait_for is_idle "$2"
    lab_by_hand "$2" sh -c "$3"
    check "Baton notices $1" wait_for lab_status ".nodes[] | select(.name == \"$2\") | $4"
}

lab_baton pause --reason "only watch" >/dev/null
extend_unit server01 KillMode=none
require "systemctl is not run on idle server02" wait_for is_idle server02
lab_by_hand server02 ip address add "$LAB_FLOATING/32" dev lo || lab_broken "can't add the address"
check "Baton removes an address from the standby" wait_for not lab_has_address server02
notices "a listener on the standby" server02 "systemd-run --quiet python3 -m http.server $SERVICE_PORT" \
    '.listener != null or .healthy == "no"'
notices "that a unit has ended, while its port answers" server01 "systemctl stop records" '.resources[1].state == "failed"'
