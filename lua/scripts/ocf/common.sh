# shellcheck shell=sh
# shellcheck disable=SC2034  # follows linux/limit.sh and commands/unit.sh, and another script follows
# Runs the actions of the OCF agent $3, one at a time. $2 is its environment, as shell code in base64: many agents look
# for their daemon with `pkill -f`, and would hit any process that has their parameters among its arguments. $4 is the
# awk program meta_data.awk. $5 is the interval of the monitor action, or 0. $6 is a hash of $2.
#
# The files in $state last until the next boot:
#   lock, action   the lock is held while the action runs
#   group          the process group of the last action
#   meta           the output of meta_data.awk
#   result         the last monitor action: "CODE BEGAN ENDED PID…" with uptimes, and a line with the reason
#   mark           "started": the resource was started or seen running; "idle": it was not, and a stop has run; or empty
#
# The exit codes of an agent: 0 success, 2 invalid arguments, 3 not implemented, 5 not installed, 6 not configured,
# 7 not running, 8 promoted, 9 failed while promoted, 190 and 191 degraded.
environment=$2 agent=$3 parser=$4 configured_interval=$5 state=/run/baton-ocf/$1.${6:?}
MONITOR_STOPPED_EVERY=60 # seconds
# shellcheck disable=SC2016  # for the shell that becomes the agent
NOTE_GROUP='read -r _ _ _ _ group _ </proc/self/stat; echo "$group" >"$0"; exec "$@"'

read_clock() { IFS=. read -r now _ </proc/uptime; }

open_state() {
    if [ ! -d "$state" ]; then
        (umask 077 && mkdir -p "$state") && mkdir -p /run/resource-agents
    fi 2>/dev/null
    [ -w "$state" ] && exec 9>>"$state/lock"
}

# Sets $mark, $problem, and the times in seconds.
read_state() {
    mark='' problem='' start_timeout=0 stop_timeout=0 monitor_timeout=0 interval=0 validate_timeout=0
    read -r mark 2>/dev/null <"$state/mark"
    {
        read -r start_timeout stop_timeout monitor_timeout interval validate_timeout
        read -r problem
    } 2>/dev/null <"$state/meta"
    monitor_timeout=$((monitor_timeout ? monitor_timeout : 20))
    interval=$((interval ? interval : 10))
    interval=$((configured_interval ? configured_interval : interval))
}

# Sets $seconds to the timeout of a start or stop. Agents schedule their own escalation by it.
read_time_left() {
    seconds=${BATON_SECONDS:-60}
    seconds=$((seconds > 3 ? seconds - 2 : 1))
}

# format_line ACTION SECONDS INTERVAL [PREFIX]: sets $line to the shell code that runs that action.
format_line() {
    line="eval \"\$(echo $environment | base64 -d)\""
    if [ "$1" = meta-data ]; then
        line="export OCF_ROOT=${agent%/resource.d/*}" # Some agents would check their parameters.
    fi
    line="cd /; umask 022; $line; export OCF_RESKEY_CRM_meta_name=$1"
    line="$line OCF_RESKEY_CRM_meta_timeout=${2}000 OCF_RESKEY_CRM_meta_interval=$(($3 * 1000)); ${4:-exec} $agent $1"
}

# run_action ACTION SECONDS INTERVAL [PREFIX]: sets $code, and leaves the output in a file.
# batond's own unit hides devices and mounts, so a local node runs the action in a transient unit.
run_action() {
    limit=$2 action_unit=${unit%.service}:$1-$$.service code=1
    if [ "$1" = stop ]; then
        limit=$(($2 + 2)) action_unit=$stop_unit
    fi
    format_line "$1" "$2" "$3" "run_limited $limit sh -c '$NOTE_GROUP' $state/group ${4:-}"
    line="$LIMIT_FUNCTION; ($line) </dev/null >$state/output 2>&1; echo \$? >$state/code"
    : >"$state/code"
    # shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
    if ! $systemd || [ /proc/self/ns/mnt -ef /proc/1/ns/mnt ]; then
        (eval "$line") 2>/dev/null
    else
        run_in_unit "$action_unit" --collect
    fi 9>&-
    read -r code <"$state/code" || code=1
    case $code in 126 | 127) code=5 ;; esac
}

# Sets $reason to the error message of the last action.
read_reason() {
    reason='' last=''
    while read -r text || [ -n "$text" ]; do
        case $text in
        ocf-exit-reason:*) reason=${reason:-${text#*:}} ;;
        ?*) last=${text#*[0-9][0-9]:[0-9][0-9]:[0-9][0-9] } ;;
        esac
    done <"$state/output"
    reason=${reason:-$last}
    if [ "$code" = "$TIMED_OUT" ]; then
        reason="the action timed out${reason:+; $reason}"
    fi
}

# Reads the agent's meta-data and checks the parameters, unless that has succeeded before.
read_meta_data() {
    read_state
    # shellcheck disable=SC3013  # dash, bash and BusyBox have -nt
    if [ -z "$problem" ] && [ -s "$state/meta" ] && ! [ "$agent" -nt "$state/meta" ]; then
        return 0
    fi
    run_action meta-data 20 0
    read_reason
    meta=$(
        exec 2>&1
        eval "$(echo "$environment" | base64 -d)"
        AGENT=$agent REASON=$reason awk "$parser" "$state/output"
    ) || meta="0 0 0 0 0
its parameters can't be read: $meta"
    printf '%s\n' "$meta" >"$state/meta.new"
    mv -f "$state/meta.new" "$state/meta"
    read_state
}

# Sets $watched to the processes of the resource's unit that have no parent in it.
find_daemons() {
    watched=''
    unit_has_processes "$unit" || return 0
    while read -r pid && [ ${#watched} -lt 64 ]; do
        read -r stat <"/proc/$pid/stat" || continue
        case ${stat##*) } in ?' 1 '*) watched="$watched $pid" ;; esac # The state is followed by the parent's PID.
    done <"$cgroup/cgroup.procs"
} 2>/dev/null

save_result() {
    read_clock
    find_daemons
    printf '%s\n' "$code ${began:-$now} $now$watched" "$reason" >"$state/result.new" || return
    mv -f "$state/result.new" "$state/result"
}

set_mark() {
    mark=$1
    echo "$mark" >"$state/mark"
}

# run_monitor [probe [PREFIX]]: runs the monitor action. An interval of 0 marks it as an OCF probe: the resource need
# not run on this node, and its files may be absent.
run_monitor() {
    every=0
    if [ "$mark" = started ] && [ "${1:-}" != probe ]; then
        every=$interval
    fi
    read_clock
    began=$now
    run_action monitor "$monitor_timeout" "$every" "${2:-}"
    read_reason
    case $code:$mark in
    0:* | 8:* | 190:* | 191:*)
        code=0
        set_mark started
        ;;
    9:*) set_mark started ;;
    7:idle) set_mark '' ;;
    esac
}

# lock_agent ACTION: waits for the action that is running. A start or a stop kills a check that hangs.
lock_agent() {
    if ! open_state; then
        echo "can't write $state: OCF agents need root" >&2
        exit 1
    fi
    until flock -w 1 9; do
        [ $? = 1 ] || exit 1
        read -r action <"$state/action"
        case $1:$action in
        start:monitor | start:validate-all | stop:monitor | stop:validate-all)
            read -r group <"$state/group" && kill -KILL "-$group"
            ;;
        esac 2>/dev/null
    done
    echo "$1" >"$state/action"
    [ "$1" = validate-all ] || : >"$state/result"
    read_meta_data
}

# Sets $code, $reason, $began, $watched, and $left_seconds until the next monitor is due. Fails if there is no result.
read_result() {
    {
        read -r code began ended watched || return
        read -r reason
    } 2>/dev/null <"$state/result" || return
    read_clock
    if [ "$code" = 0 ]; then
        left_seconds=$interval
    elif [ "$mark" = started ]; then
        left_seconds=0
    else
        left_seconds=$MONITOR_STOPPED_EVERY
    fi
    left_seconds=$((ended + left_seconds - now))
    for pid in $watched; do
        [ -e "/proc/$pid" ] || left_seconds=0
    done
}

# Prints the status line for the result.
print_result() {
    flags=" start_timeout=$start_timeout stop_timeout=$stop_timeout age=$((now - began))"
    detail="monitor exits with $code${reason:+: $reason}"
    if [ "$left_seconds" -gt 0 ]; then
        for pid in ${watched:-1}; do
            flags="$flags watch=$pid"
        done
        flags="$flags expires=$left_seconds"
    fi
    if [ "$code" = 0 ]; then
        word=running detail='monitor exits with 0'
    elif [ "$code" = "$TIMED_OUT" ] && [ "$mark" = started ]; then
        word='failed timed_out'
    elif [ "$code" = 7 ] && unit_has_processes "$unit"; then
        word='failed crashed' detail="the monitor action reports that it is not running, but $left"
    elif [ "$code" = 7 ] && [ "$mark" = started ]; then
        word='stopped crashed' detail='the monitor action reports that it is no longer running'
    elif [ "$mark" = started ] || unit_has_processes "$unit"; then
        word=failed
    elif [ "$code" = "$TIMED_OUT" ] || [ "$code" -gt 128 ]; then # A signal has killed the action.
        word=unknown
    elif [ -n "$problem" ]; then
        word='stopped unready' detail=$problem
    else
        case $code:$mark in
        7:*) word=stopped detail='monitor exits with 7' ;;
        5:* | *:idle) word='stopped unstarted' ;;
        *) word='failed unstarted' ;;
        esac
    fi
    printf '%s\n' "$word$flags: $detail"
}
