# shellcheck shell=sh
# Comes before the status or the kill of an init script. With systemd, `service` starts the unit $1, so the processes
# and a queued job belong to that unit. $2 is the script for the status or the kill of a unit.
if [ -d /run/systemd/system ]; then
    unit_status=$(sh -c "$2" sh "$1") || exit
    case $unit_status in starting* | stopping* | failed*) printf '%s\n' "$unit_status" && exit 0 ;; esac
fi
shift 2
