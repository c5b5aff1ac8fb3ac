# shellcheck shell=sh
# Follows unit.sh, tag.sh and systemd/journal.sh.
# Runs the start command, unless the status command $3 reports that the service is already running.
if sh -c "$3" >/dev/null 2>&1 </dev/null; then
    exit 0
fi
if ! $systemd; then
    find_tag "$3"
    set_tag
    run_directly
    exit
fi

start_unit() {
    run_in_unit "$unit" --property=RemainAfterExit=yes --description="$1, started by Baton" 2>&1
}

error=$(start_unit "$1") && exit 0
case $error in
*already*)
    # An earlier start is still in progress, or its unit is left over.
    if [ "$(systemctl is-active -- "$unit")" = activating ]; then
        exit 0
    fi
    systemctl stop -- "$unit"
    systemctl reset-failed -- "$unit" 2>/dev/null
    error=$(start_unit "$1") && exit 0
    ;;
esac
print_journal "$unit" >&2 || printf '%s\n' "$error" >&2
exit 1
