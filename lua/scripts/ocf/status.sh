# shellcheck shell=sh
# shellcheck disable=SC2034  # follows common.sh; resource/status.sh sets $may_reuse and $wait_until
# Prints the status line. The monitor action may take longer than a status check may, so it runs in the background with
# its own timeout, and meanwhile the previous result is printed with its age. It runs at low priority: on a slow node,
# the monitor actions of many resources would make the status check time out.

# wait_for_lock ARGUMENT…: flock, for as long as the status request allows.
wait_for_lock() {
    read_clock
    wait_until=${wait_until:-$((now + 3600))}
    flock -w $((wait_until > now ? wait_until - now : 0)) "$@"
}

is_result_reusable() {
    if ! read_result || [ "$left_seconds" -le 0 ]; then
        return 1
    fi
    if ${may_reuse:-false}; then
        return 0
    fi
    # A stop ends with a monitor action, whose result the following status check may reuse.
    [ "$code" = 7 ] && [ $((now - ended)) -le 1 ]
}

# Fails if another action runs. Only a validation is waited for.
lock_for_monitor() {
    if [ "$action" = validate-all ]; then
        wait_for_lock 9
    else
        flock -n 9
    fi
}

# Begins the monitor action, unless a start or stop has outlived its request. Sets $action to the one that runs.
begin_monitor() {
    if [ ! -s "$state/result" ] && is_starting; then
        action=start
    elif unit_has_processes "$stop_unit"; then
        action=stop
    else
        action=monitor
        echo monitor >"$state/action"
        (
            read_meta_data
            run_monitor '' nice
            save_result
        ) </dev/null >/dev/null 2>&1 &
    fi
}

has_job() { [ "$action" = start ] || [ "$action" = stop ]; }

if ! open_state; then
    echo 'unknown: OCF agents need root'
    exit 0
fi
read_state
if is_result_reusable; then
    print_result
    exit
fi

action=''
read -r action 2>/dev/null <"$state/action"
if lock_for_monitor; then
    begin_monitor
fi
exec 9>&-
is_late=true
if ! has_job && wait_for_lock "$state/lock" true; then
    is_late=false
fi

read_state
if read_result; then
    if $is_late; then
        left_seconds=0
    fi
    print_result
    exit
fi
has_job || read -r action <"$state/action"
case $action in
start) echo "starting job start_timeout=$start_timeout: the agent's start runs" ;;
stop) echo "stopping job stop_timeout=$stop_timeout: the agent's stop runs" ;;
*) echo "unknown: the agent's monitor has not ended yet" ;;
esac
