# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154  # follows common.sh; resource/status.sh sets $may_reuse and $wait_until
# Prints the status line. The monitor action may take longer than a status check may, so it runs in the background with
# its own timeout, and meanwhile the previous result is printed with its age. It runs at low priority: on a slow node,
# the monitor actions of many resources would make the status check time out.
wait_for_lock() {
    read_clock
    flock -w $((${wait_until:=$((now + 3600))} > now ? wait_until - now : 0)) "$@"
}

open_state || { echo 'unknown: OCF agents need root' && exit 0; }
read_state
# A stop ends with a monitor action, whose result the following status check may reuse.
if read_result && [ "$left_seconds" -gt 0 ] && { ${may_reuse:-false} || [ "$code:$((now - ended <= 1))" = 7:1 ]; }; then
    print_result
    exit
fi
action='' is_late=true
read -r action 2>/dev/null <"$state/action"
if flock -n 9 || { [ "$action" = validate-all ] && wait_for_lock 9; }; then
    if [ ! -s "$state/result" ] && is_starting; then
        action=start
    elif unit_has_processes "$stop_unit"; then
        action=stop
    else
        action=monitor
        echo monitor >"$state/action"
        (read_meta_data; run_monitor '' nice; save_result) </dev/null >/dev/null 2>&1 &
    fi
fi
exec 9>&-
case $action in start | stop) ;; *) ! wait_for_lock "$state/lock" true || is_late=false ;; esac
read_state
if read_result; then
    ! $is_late || left_seconds=0
    print_result
    exit
fi
case $action in start | stop) ;; *) read -r action <"$state/action" ;; esac
case $action in
start) echo "starting start_timeout=$start_timeout: the agent's start runs" ;;
stop) echo "stopping stop_timeout=$stop_timeout: the agent's stop runs" ;;
*) echo "unknown: the agent's monitor has not ended yet" ;;
esac
