# shellcheck shell=sh
# Follows unit.sh, tag.sh and systemd/journal.sh.
# Runs the stop command, and terminates the start command's remaining processes. Many stop commands fail if nothing
# runs; that is ignored if the resource ran only in its unit, the unit is empty, and the status command $3 exits with 3.
is_stopped() {
    if ! $systemd || [ -e "$outside" ] || unit_has_processes "$unit"; then
        return 1
    fi
    sh -c "$3" >/dev/null 2>&1 </dev/null
    [ $? = 3 ]
}

if is_starting; then
    systemctl stop -- "$unit"
fi
# shellcheck disable=SC3013
if $systemd && [ -n "${BATON_LIVE_DATA:-}" ]; then
    # A second instance is killed already; see linux/evict.sh.
    rm -f "$outside"
    run_in_unit "$stop_unit" --collect --property=ReadOnlyPaths="$BATON_LIVE_DATA" || is_stopped "$@" || exit 1
elif ! $systemd || [ /proc/self/ns/mnt -ef /proc/1/ns/mnt ]; then
    run_directly || is_stopped "$@" || exit 1
else
    if unit_has_processes "$stop_unit"; then
        systemctl stop -- "$stop_unit"
    fi
    if ! run_in_unit "$stop_unit" --collect && ! is_stopped "$@"; then
        print_journal "$stop_unit" >&2
        exit 1
    fi
fi
if ! $systemd; then
    find_tag "$3"
    terminate_tagged
    exit 0
fi
if [ -e "$outside" ]; then
    rm -f "$outside"
fi
# $4 is the name of an init script, whose unit leaves the daemon's children running.
if [ -n "${4:-}" ] && unit_has_processes "$4.service"; then
    signal_cgroup TERM
fi
# Exit code 5 means that there is no such unit.
systemctl stop -- "$unit" 2>/dev/null || [ $? = 5 ]
