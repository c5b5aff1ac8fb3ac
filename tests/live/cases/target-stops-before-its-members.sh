#!/bin/bash
# The group's unit is a target, which is inactive at once while its member still shuts down. No other server may start
# until the member has stopped.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
for server in "${LAB_SERVERS[@]}"; do
    printf '[Unit]\nRequires=records.service\n' | lab_write "$server" /etc/systemd/system/shop.target
    extend_unit "$server" Environment=SHUTDOWN=25 '[Unit]' PartOf=shop.target
done
service_start() { lab_on "$1" systemctl start shop.target records; }
lab_guard "${LAB_QUICK[@]}" unit=shop.target

try_to_move
