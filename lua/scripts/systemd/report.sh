# shellcheck shell=sh
# shellcheck disable=SC2034  # follows members.sh, and another script follows
# read_report UNIT [FUNCTION] is read_service that also collects the fields of the report; print_report prints the status
# line. status_request.lua describes the fields. Other scripts may use:
#
#   $has_job       true or false
#   $failed_units  the essential units that systemd lists as failed
#   $lost_units    the essential units that have lost their processes
#   $fields        further fields to print, each after a space
#   $is_cacheable  true if $watch covers every change of the report

# True if systemd is about to change the service. A member that is not essential, such as an exporter in a crash loop or
# the service of a timer, counts only while it completes a stop.
is_unit_busy() {
    if ! is_essential; then
        [ -n "$job" ] && [ "$state" != running ] && [ "$unit_state" != starting ]
        return
    fi
    case $active in
    activating | deactivating | maintenance) [ "$unit_state" != failed ] ;;
    reloading | refreshing) return 1 ;;
    *) [ -n "$job" ] ;;
    esac
}

watch_running_service() {
    watched_pid=$main_pid
    if [ "$watched_pid" = 0 ] && [ "$sub" != exited ]; then
        # An init script has no main process. Any process will do, because all of them exit before the unit is empty.
        read -r watched_pid 2>/dev/null <"$cgroup/cgroup.procs" || is_cacheable=false
    fi
    [ -h "/run/systemd/units/invocation:$id" ] || is_cacheable=false
}

# Adds the unit that was read last to $watch. Mounts and sockets can change without a process.
watch_unit() {
    watched_pid=0
    watched_unit="unit=$id"
    case ${id##*.}:$unit_state in
    service:running)
        watch_running_service
        watched_unit="unit=$id up=$id"
        ;;
    service:stopped | target:running | target:stopped) ;;
    *) is_cacheable=false ;;
    esac
    if [ -n "$job" ]; then
        is_cacheable=false
    fi
    case $id in
    *:*) watched_unit=units ;; # A colon would end the fields.
    esac
    watch="$watch watch=$watched_pid $watched_unit"
}

collect_essential_facts() {
    get_property NRestarts
    restarts=$((restarts + ${value:-0}))
    get_property InactiveExitTimestampMonotonic
    started=$((started + ${value:-0}))
    if [ "$active" = failed ]; then
        failed_units="$failed_units $id"
    fi
    if $unit_is_lost; then
        lost_units="$lost_units $id"
    fi
}

collect_facts() {
    "$report_visitor"
    if [ "$id" = "$main_unit" ] && [ "$state" = stopped ] && ! has_property LoadState loaded; then
        detail="the unit $id is $value"
        fields="$fields unready"
        is_cacheable=false
        return
    fi
    if is_essential; then
        collect_essential_facts
    fi
    if is_unit_busy; then
        has_job=true
    fi
    get_timeout Start
    start_timeout=$((seconds > start_timeout ? seconds : start_timeout))
    get_timeout Stop
    stop_timeout=$((seconds > stop_timeout ? seconds : stop_timeout))
    watch_unit
}

read_report() {
    report_visitor=${2:-true}
    restarts=0 started=0 start_timeout=0 stop_timeout=0
    fields='' watch='' failed_units='' lost_units=''
    has_job=false is_cacheable=true
    read_service "$1" collect_facts
}

print_report() {
    if $has_job; then
        fields="$fields job"
    fi
    if [ -n "$lost_units" ]; then
        fields="$fields lost_processes"
    fi
    if [ "$state" = running ]; then
        fields="$fields started=$started"
    fi
    if [ "$start_timeout" != 0 ]; then
        fields="$fields start_timeout=$start_timeout"
    fi
    if [ "$stop_timeout" != 0 ]; then
        fields="$fields stop_timeout=$stop_timeout"
    fi
    if $is_cacheable; then
        fields=$fields$watch
    fi
    printf '%s\n' "$state restarts=$restarts$fields: $detail"
}
