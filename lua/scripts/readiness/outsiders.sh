# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154  # lists; members.sh sets $seen, and permit/common.sh $guard
# Follows linux/unit_links.sh, permit/common.sh and processes.sh. Finds the units outside the group that the service
# uses, or that write to its data. $1 is the function to run, $2 the group's units and ports. Exits with 3 without root.
set +f # properties.sh has turned patterns off.

# Sets $own to the units of the group, and "MEMBER=UNIT" in $members to the resource that each belongs to.
find_own_units() {
    own='' members=''
    for service in $1; do
        case $service in
        *[!0-9]*) read_service "$service" ;;
        *)
            pids=$(list_port_processes "$service") || exit 1
            seen=$(printf '%s\n' "$pids" | sed 's,^,/proc/,' | (set +f && prefix_units) | grep -o '^[^ ]*\.service' | sort -u | tr '\n' ' ')
            ;;
        esac
        for member in $seen; do
            own="$own $member" members="$members $member=$service"
        done
    done
}

# True for a unit that somebody has started with systemd-run.
is_transient() { [ "$(systemctl show --value -p Transient -- "$1")" = yes ]; }

# print_writers DIRECTORY "UNIT…": prints the services that have a file open for writing there, or are listed and still
# run, and that no group guards.
print_writers() {
    users=$(printf '%s\n' "$1" | list_data_users) || exit 1
    writers=$(printf '%s\n' "$users" | sed -n 's/^writes \([^ ]*\.service\) .*/\1/p')
    for unit in ${2:-}; do
        if systemctl is-active --quiet -- "$unit"; then
            writers="$writers $unit"
        fi
    done
    for unit in $(printf '%s\n' $writers | sort -u); do
        if ! { is_in "$unit" "$own" || is_infrastructure "$unit" || find_guard "$unit" || is_job "$unit" ||
            is_transient "$unit"; }; then
            printf '%s\n' "$unit"
        fi
    done
}

# Prints "member MEMBER=UNIT", "grouped UNIT GROUP", and the lines of list_links for the group's units, for those that
# these use, and so on.
print_uses() {
    printf 'member %s\n' $members
    level=$own reached=$own
    while [ -n "$level" ]; do
        links=$(list_links $level) || exit 1
        printf '%s\n' "$links"
        level=''
        for unit in $(printf '%s\n' "$links" | awk '$1 == "uses" { print $3 }' | sort -u); do
            if is_in "$unit" "$reached"; then
                continue
            elif find_guard "$unit"; then
                printf '%s\n' "grouped $unit $guard"
            else
                level="$level $unit"
            fi
            reached="$reached $unit"
        done
    done
}

# print_absent UNIT…: prints those that neither run, nor would be started by a connection to their socket.
print_absent() {
    for unit; do
        properties=$(systemctl show -p ActiveState,TriggeredBy -- "$unit") || exit 1
        sockets=$(printf '%s\n' "$properties" | sed -n 's/^TriggeredBy=//p' | tr ' ' '\n' | grep '\.socket$')
        if ! printf '%s\n' "$properties" | grep -Eqx 'ActiveState=(active|reloading)' &&
            { [ -z "$sockets" ] || ! systemctl is-active --quiet -- $sockets; }; then
            printf '%s\n' "$unit"
        fi
    done
}

[ -d /run/systemd/system ] || exit 0
[ -r /proc/1/fd ] || exit 3
action=$1
find_own_units "$2"
shift 2
"$action" "$@"
