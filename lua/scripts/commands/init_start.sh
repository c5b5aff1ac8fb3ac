# shellcheck shell=sh
# Precedes the start script of an init script, with the arguments of init.sh. The unit of a dead daemon is still active,
# so a start would do nothing.
if [ -d /run/systemd/system ]; then
    unit_status=$(sh -c "$2" sh "$1")
    case ${unit_status%%:*} in
    *' lost_processes'*) systemctl stop -- "$1" ;;
    esac
fi
shift 2
