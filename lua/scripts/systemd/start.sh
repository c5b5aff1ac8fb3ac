# shellcheck shell=sh
# shellcheck disable=SC2086,SC2317  # follows report.sh, permit/common.sh and journal.sh; some variables are lists
# Starts the unit $1 and prints its report. If this script is killed, the job continues in systemd.

has_hit_start_limit() {
    if [ "$unit_state" != stopped ] || [ "$active" != failed ]; then
        return 1
    fi
    [ "$unit_result" = start-limit-hit ] ||
        journalctl -q -o cat -n 4 _PID=1 "UNIT=$id" 2>/dev/null | grep -q 'repeated too quickly'
}

# systemd's start limit could block starts for hours after the cause is fixed. Baton has its own back-off.
reset_start_limit() {
    if has_hit_start_limit && systemctl reset-failed -- "$id"; then
        was_limited=true
    fi
}

try_start() { error=$(systemctl start -- "$1" 2>&1); }

retry_without_limit() {
    was_limited=false
    read_service "$1" reset_start_limit
    $was_limited && try_start "$1"
}

# systemctl has a useful message of its own for a unit that is missing or masked.
print_start_error() {
    case $error in
    *journalctl*) print_journal "$1" || printf '%s\n' "$error" ;;
    *) printf '%s\n' "$error" ;;
    esac
}

# `systemctl reload postfix` reaches the instance $1 only while that umbrella is active. No other instance is started.
activate_umbrella() {
    case $1 in
    *@*) umbrella=${1%%@*}.service ;;
    *) return 0 ;;
    esac
    if is_hollow "$umbrella"; then
        systemctl start --no-block --job-mode=ignore-dependencies -- "$umbrella" 2>/dev/null
    fi
}

grant_permit_of "$1" || exit 1
if ! try_start "$1" && ! retry_without_limit "$1"; then
    print_start_error "$1" >&2
    exit 1
fi
activate_umbrella "$1"
read_report "$1" reset_start_limit
if [ "$state" = failed ]; then
    # The start of a unit that is active already revives no dead daemon, and does not always start its members.
    if [ -n "$lost_units" ]; then
        systemctl restart -- $lost_units 2>/dev/null
    else
        systemctl start -- $needed 2>/dev/null
    fi
    read_report "$1"
fi
if [ "$state" = stopped ] && lacked_permit "$1"; then
    echo "systemd has skipped the start of $1, for lack of a permit; see: systemctl status $1" >&2
    exit 1
fi
print_report
