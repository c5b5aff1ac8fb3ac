# shellcheck shell=sh
# For unit.sh.
# has_failed_to_stop is true if the unit that was read last has RemainAfterExit=yes and its stop command has failed, so
# that its effect may remain. Other units are proven stopped by their empty cgroup, since their ExecStop also fails
# after every crash. So is an init script that had lost its daemon.

# A start that fails erases the result of the stop.
note_failed_stop() { write_note "$id.stuck" ''; }

forget_failed_stop() {
    if [ -e "$NOTES/$id.stuck" ]; then
        rm -f "$NOTES/$id.stuck"
    fi
}

# True if a command has failed after the unit's last start had succeeded, and it was not the main process.
has_failed_after_start() {
    if [ "$unit_result" = success ]; then
        return 1
    fi
    # The ExecStop of a forking unit may be killed together with its daemon.
    if [ "$type" = forking ] && [ "$unit_result" != exit-code ]; then
        return 1
    fi
    get_property InactiveExitTimestampMonotonic
    start_began=$value
    get_property ActiveEnterTimestampMonotonic
    [ "$value" -ge "$start_began" ] && has_property ExecMainStatus 0
}

# is_stop_command PROPERTY: if the unit also has an ExecStop, ExecStopPost only cleans up.
is_stop_command() {
    case $1 in
    ExecStop=*) return 0 ;;
    ExecStopPost=*) [ "$type" = oneshot ] && has_property ExecStop '' ;;
    *) return 1 ;;
    esac
}

# has_command_failed PROPERTY
has_command_failed() {
    case $1 in
    *'ignore_errors=no'*'code=exited ; status='[1-9]*) return 0 ;;
    *'code=exited'*) return 1 ;;
    *'code=killed'*) [ "$type" = oneshot ] || has_failed_after_start ;;
    *) has_failed_after_start ;; # A daemon-reload has erased the result.
    esac
}

has_failed_to_stop() {
    if [ -e "$NOTES/$id.stuck" ]; then
        return 0
    fi
    if ! has_property RemainAfterExit yes || has_note "$id.lost" "$invocation"; then
        return 1
    fi
    IFS=$NL
    # shellcheck disable=SC2086  # split into lines
    set -- $properties
    unset IFS
    for property; do
        if is_stop_command "$property" && has_command_failed "$property"; then
            return 0
        fi
    done
    return 1
}
