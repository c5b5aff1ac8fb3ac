# shellcheck shell=sh
# shellcheck disable=SC2034  # follows linux/cgroup.sh and properties.sh, and another script follows
# read_unit UNIT finds the state of one unit, without its members. It sets:
#
#   $unit_state    stopped, starting, running, stopping, or failed if the unit needs a stop although it does not run
#   $unit_detail   the same for people
#   $unit_is_lost  true for an active forking unit whose processes have ended, and for Postfix without its master
#   $id, $type, $active, $sub, $job, $unit_result, $invocation, $main_pid   see parse_unit
#   $properties    for get_property
#   $cgroup        for linux/cgroup.sh
PROPERTIES=Id,LoadState,ActiveState,SubState,Job,Result,Type,RemainAfterExit,NRestarts,ExecStop,Slice,ControlGroup
PROPERTIES=$PROPERTIES,ConsistsOf,TriggeredBy,Wants,Requires,TimeoutStartUSec,TimeoutStopUSec,TimeoutUSec
PROPERTIES=$PROPERTIES,ConditionResult,ConditionTimestampMonotonic,MainPID,BoundBy,PropagatesStopTo,Triggers
PROPERTIES=$PROPERTIES,ExecMainStatus,ActiveEnterTimestampMonotonic,InactiveExitTimestampMonotonic
PROPERTIES=$PROPERTIES,ExecStopPost,RequiredBy,RequisiteOf,Upholds,BindsTo,InvocationID,Restart

parse_unit() {
    id='' type='' active='' sub='' job='' unit_result='' invocation='' main_pid=0 slice='' control_group=''
    IFS=$NL
    for property in $properties; do
        value=${property#*=}
        case $property in
        Id=*) id=$value ;;
        Type=*) type=$value ;;
        ActiveState=*) active=$value ;;
        SubState=*) sub=$value ;;
        Job=*) job=$value ;;
        Result=*) unit_result=$value ;;
        InvocationID=*) invocation=$value ;;
        MainPID=*) main_pid=$value ;;
        Slice=*) slice=$value ;;
        ControlGroup=*) control_group=$value ;;
        esac
    done
    unset IFS
}

# load_unit UNIT: `systemctl disable` removes an alias and leaves its unit running, so the real name is noted.
load_unit() {
    read_properties "$1" "$PROPERTIES"
    parse_unit
    case $id in
    '' | "$1" | "$1".service) ;;
    *) write_note "$1.alias" "$id" ;;
    esac
    if [ -e "$NOTES/$1.alias" ] && ! has_property LoadState loaded; then
        read -r id <"$NOTES/$1.alias" || exit 1
        read_properties "$id" "$PROPERTIES"
        parse_unit
    fi
    find_cgroup "$id" "${slice:-system.slice}" "$control_group"
}

# The unit of an init script stays "active (exited)" when its daemon dies, as does one that never had a daemon.
check_daemon() {
    if [ "$type" != forking ] || ! has_property RemainAfterExit yes; then
        return 0
    fi
    if [ "$sub" = running ]; then
        write_note "$id.daemon" "$invocation"
    elif [ "$sub" = exited ] && has_note "$id.daemon" "$invocation" && ! has_processes; then
        write_note "$id.lost" "$invocation"
        unit_is_lost=true
        unit_state=failed
        unit_detail="$unit_detail, but its processes have ended"
    fi
}

# Debian's unit of Postfix has no main process, so systemd does not notice a dead master while one of its children
# lives. Then it runs `postfix stop`, which only signals the master: that fails, and waits a second before it says so.
#
# True if the unit that was read last is that of a Postfix whose master has ended, and nobody stops or restarts it.
# A master elsewhere on the node may be this instance's, started by hand.
has_lost_master() {
    case $sub:$job:$properties in
    running::*'-p stop ; '* | stop::*'-p stop ; '* | running::*'postfix stop ; '* | stop::*'postfix stop ; '*) ;;
    *) return 1 ;;
    esac
    get_property ExecStop
    case $value in
    *[=/]postmulti' ; argv'* | *[=/]postfix' ; argv'*) ;;
    *) return 1 ;;
    esac
    if read -r pid <"$cgroup/cgroup.procs" && read -r program <"/proc/$pid/comm" && [ "$program" = master ]; then
        return 1
    fi
    [ -r /proc/1/stat ] || return 1
    set +f
    set -- /proc/[0-9]*/stat
    set -f
    processes=$(cat "$@")
    case $NL$processes in
    *' (master) '[!Z]*) return 1 ;;
    *"${NL}1 ("*) return 0 ;;
    *) return 1 ;;
    esac
} 2>/dev/null

read_inactive_unit() {
    unit_state=stopped
    unit_detail=inactive
    if [ "$active" = failed ]; then
        unit_detail="failed ($unit_result)"
    fi
    if [ -n "$job" ]; then
        unit_state=starting
        unit_detail="job $job waits in the queue of systemd"
    elif has_processes; then
        unit_state=failed
        unit_detail="$unit_detail, but $left"
    elif [ "$active" = failed ] && has_failed_to_stop; then
        note_failed_stop
        unit_state=failed
        unit_detail="ExecStop has failed; undo its effect, then run: systemctl reset-failed $id"
    fi
}

# True if the main process has crashed, and systemd only waits for its children. No start will follow that wait.
has_orphans() {
    if [ "$sub" != stop-sigterm ] || [ -n "$job" ] || [ "$main_pid" != 0 ]; then
        return 1
    fi
    [ "$unit_result" != success ] && has_property Restart no
}

read_stopping_unit() {
    unit_state=stopping
    if has_orphans && has_processes; then
        unit_state=failed
        unit_detail="its main process has ended ($unit_result), but $left"
    fi
}

read_unit() {
    load_unit "$1"
    unit_is_lost=false
    unit_detail="$active ($sub)"
    case $active in
    active | inactive) forget_failed_stop ;;
    esac
    case $active in
    active | reloading | refreshing)
        unit_state=running
        check_daemon
        ;;
    activating) unit_state=starting ;;
    deactivating | maintenance) read_stopping_unit ;;
    inactive | failed) read_inactive_unit ;;
    *)
        echo "systemctl shows no state for $1" >&2
        exit 1
        ;;
    esac
    if has_lost_master; then
        unit_is_lost=true
        unit_state=failed
        unit_detail='its master process has ended'
    fi
}
