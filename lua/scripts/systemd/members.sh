# shellcheck shell=sh
# shellcheck disable=SC2034  # follows unit.sh, and another script follows
# read_service UNIT [FUNCTION] finds the state of a unit together with its members: the units that stop with it, trigger
# it or are triggered by it. It calls FUNCTION after each read_unit, and sets:
#
#   $state, $detail  like $unit_state and $unit_detail, for the whole service
#   $cause           the unit that $detail is about
#   $main_unit       the real name of UNIT
#   $seen            that unit and its members
#   $present         those of them that are not stopped
#   $needed          the units that do the work of a main unit without a process, such as a target

# Sets $wanted to the units that start with the one that was read last.
get_wanted() {
    get_units Wants Requires Upholds BindsTo
    wanted=$value
}

# True if the service can't run without the unit that was read last.
is_essential() { is_in "$id" "$main_unit $needed"; }

# are_all_seen PROPERTY…: true if those properties list only units of the service.
are_all_seen() {
    get_units "$@"
    are_all_in "$value" "$seen"
}

# has_lost_file UNIT: true for a needed unit that has no PartOf= because its file was removed or masked while it ran.
has_lost_file() {
    is_in "$1" "$needed" && ! has_property LoadState loaded && ! has_property ActiveState inactive
}

# is_implied_member UNIT: true for a service that only members want, and that stops or used to stop with them.
# Overwrites $properties.
is_implied_member() {
    case $1 in
    *.service) read_properties "$1" StopWhenUnneeded,LoadState,ActiveState,WantedBy,RequiredBy,BoundBy ;;
    *) return 1 ;;
    esac
    has_property StopWhenUnneeded yes || has_lost_file "$1" || return 1
    are_all_seen WantedBy RequiredBy BoundBy
}

queue_unit() {
    seen="$seen $1"
    unread="$unread$1 "
}

# Adds the members and triggers of the unit that was read last to $seen and $unread.
queue_members() {
    get_units ConsistsOf BoundBy PropagatesStopTo TriggeredBy Triggers
    for candidate in $value; do
        is_in "$candidate" "$seen" || queue_unit "$candidate"
    done
    get_units RequiredBy RequisiteOf
    dependents=$value
    get_wanted
    for candidate in $wanted; do
        if is_in "$candidate" "$seen"; then
            continue
        fi
        if is_in "$candidate" "$dependents" || is_implied_member "$candidate"; then
            queue_unit "$candidate"
        fi
    done
}

# True if systemd has skipped the last start of the unit $1 for lack of the permit. No property names the condition.
lacked_permit() { systemctl status --full --lines=0 -- "$1" 2>/dev/null | grep -q '=/run/baton-permit/'; }

# True if the member that was read last is inactive because it is a oneshot unit, or its own start condition is false.
may_be_inactive() {
    if [ "$unit_state" != stopped ] || [ "$active" != inactive ]; then
        return 1
    fi
    if has_property ConditionResult no && ! has_property ConditionTimestampMonotonic 0; then
        ! lacked_permit "$id"
    else
        [ "$type" = oneshot ]
    fi
}

# True if the member that was read last contradicts $state. A unit with its own process runs, whatever its members do.
contradicts_state() {
    case $state in
    stopped) [ "$unit_state" != stopped ] ;;
    running) [ "$unit_state" != running ] && is_essential && ! may_be_inactive ;;
    starting | stopping | failed) return 1 ;;
    esac
}

merge_member() {
    contradicts_state || return 0
    case $unit_state in
    starting | stopping) state=$unit_state ;;
    running | stopped | failed) state=failed ;;
    esac
    cause=$id
    detail="$id: $unit_detail"
}

# visit_unit [FUNCTION]
visit_unit() {
    if [ "$unit_state" != stopped ]; then
        present="$present $id"
    fi
    "${1:-true}"
    queue_members
}

# True for a unit that only pulls in other units, as Debian's postgresql.service does.
is_hollow() { systemctl show -p ExecStart -- "$1" | grep -q 'path=[/usr]*/bin/true '; }

is_target() { [ "${1##*.}" = target ]; }

# are_all_in LIST OTHER_LIST
are_all_in() {
    for word in $1; do
        is_in "$word" "$2" || return 1
    done
}

# Sets $needed to the units that the main unit wanted at its start. One that it has gained since, such as a new cluster
# of PostgreSQL, is not missed while it is stopped, unless it has replaced another.
find_needed() {
    get_wanted
    for word in $wanted; do
        needed="$needed $word"
    done
    [ "$unit_state" = running ] || return 0
    { read -r noted_start noted_units <"$NOTES/$id.needed"; } 2>/dev/null || noted_start=none
    if [ "$noted_start" = "$invocation" ] && are_all_in "$noted_units" "$needed"; then
        needed=$noted_units
    else
        write_note "$id.needed" "$invocation$needed"
    fi
}

read_service() {
    read_unit "$1"
    state=$unit_state detail=$unit_detail
    main_unit=$id cause=$id seen=$id
    present='' needed='' unread=''
    if is_target "$id" || [ "$sub" = exited ]; then
        find_needed
    fi
    visit_unit "${2:-}"
    while [ -n "$unread" ]; do
        read_unit "${unread%% *}"
        unread=${unread#* }
        merge_member
        visit_unit "${2:-}"
    done
    if is_target "$main_unit" && [ "$seen" = "$main_unit" ] && [ -n "$needed" ]; then
        echo "a stop of $id would stop none of its services: add PartOf=$id to them" >&2
        exit 1
    fi
}
