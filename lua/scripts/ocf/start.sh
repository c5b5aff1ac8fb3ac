# shellcheck shell=sh
# shellcheck disable=SC2034  # follows common.sh, commands/tag.sh and systemd/journal.sh
# Runs the agent's start action in a transient unit. By the OCF API it exits with 0 only once the resource runs.
start_in_unit() {
    line="($line); echo \$? >$state/start-code"
    : >"$state/start-code"
    set -- "$unit" --property=RemainAfterExit=yes --description="$agent, started by Baton"
    # A unit whose processes were killed stays loaded.
    if ! reason=$(run_in_unit "$@" 2>&1 9>&-); then
        case $reason in
        *already*) systemctl reset-failed -- "$unit" && reason=$(run_in_unit "$@" 2>&1 9>&-) ;;
        esac
    fi
    if ! read -r code <"$state/start-code"; then
        code=1
        return
    fi
    [ "$code" = 0 ] || reason=$(print_journal "$unit" | sed 's/.*ocf-exit-reason:\([^|]*[^| ]\).*/\1/')
}

lock_agent start
if [ -n "$problem" ]; then
    printf '%s\n' "$problem" >&2
    exit 1
fi
previous_mark=$mark code=7
if has_unit; then
    while is_starting; do
        sleep 0.2
    done
    if unit_has_processes "$unit"; then
        run_monitor
    fi
    [ "$code" = 0 ] || systemctl stop -- "$unit"
fi
if [ "$code" != 0 ]; then
    set_mark started
    read_time_left
    format_line start "$seconds" 0
    if $systemd; then
        start_in_unit
    else
        find_tag "$agent"
        (
            set_tag
            run_directly
        ) 2>"$state/output" 9>&-
        code=$?
        read_reason
    fi
fi
if [ "$code" != 0 ]; then
    # These exit codes mean invalid parameters or a missing program, so nothing was started.
    case $code in 2 | 5 | 6) set_mark "$previous_mark" ;; esac
    printf '%s\n' "start exits with $code${reason:+: $reason}" >&2
    exit 1
fi
save_result
read_result && print_result
