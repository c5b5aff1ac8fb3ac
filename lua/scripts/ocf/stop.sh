# shellcheck shell=sh
# Follows common.sh, commands/tag.sh and linux/disk_users.sh.
# Runs the agent's stop action, terminates any remaining processes, and runs the monitor action. If the resource was
# never started or seen on this node, the stop is allowed to fail for lack of its files or programs.

# The agent Filesystem kills what keeps it from unmounting. A node that stops by itself has only its own log for that.
report_victims() (
    eval "$(echo "$environment" | base64 -d)"
    case ${OCF_RESKEY_force_unmount:-} in false | no | off | 0) exit ;; esac
    victims=$(printf '%s\n' "${OCF_RESKEY_directory:-}" | list_disk_users |
        awk -F ' /proc/' '!named[$1]++ { printf "%s%s (process %s)", count++ ? ", " : "", $1, $2 }')
    if [ -n "$victims" ]; then
        echo "warning: the unmount kills $victims"
        logger -t baton -p warning -- "the unmount of $OCF_RESKEY_directory kills $victims" 2>/dev/null
    fi
)

if unit_has_processes "$stop_unit"; then
    systemctl stop -- "$stop_unit"
fi
if [ ! -s "$state/result" ] && is_starting; then
    systemctl stop -- "$unit"
fi
lock_agent stop
if [ "${agent##*/}" = Filesystem ]; then
    report_victims
fi
read_time_left
run_action stop "$seconds" 0
read_reason
stop_code=$code failure="stop exits with $code${reason:+: $reason}"
if [ "$stop_code" != 0 ] && [ "$mark" = started ]; then
    printf '%s\n' "$failure" >&2
    exit 1
fi
if ! $systemd; then
    find_tag "$agent"
    terminate_tagged
elif has_unit; then
    systemctl stop -- "$unit" 9>&-
fi
run_monitor probe
if [ "$code" = 7 ]; then
    set_mark ''
elif [ "$mark" != started ]; then
    case $stop_code:$code in
    0:* | 2:* | 5:* | 6:* | *:5) set_mark idle ;;
    esac
fi
save_result
if [ "$stop_code" != 0 ] && [ "$code" != 7 ] && [ "$mark" != idle ]; then
    printf '%s\n' "$failure" >&2
    exit 1
fi
read_result && print_result
