# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154  # follows systemd/members.sh and linux/sockets.sh; $1 and $seen are lists
# Defines list_processes and show_members for the script that follows.
export LC_ALL=C

# show_members UNIT PROPERTY: prints the values of the unit and its members.
show_members() { read_service "$1" && systemctl show --value -p "$2" -- $seen; }

list_unit_processes() {
    [ -d /run/systemd/system ] && read_service "$1" || return 0
    for path in $(systemctl show --value -p ControlGroup -- $seen); do
        find_cgroup '' '' "$path"
        list_cgroup
    done
}

list_port_processes() {
    listeners=$(list_sockets tcp -e state listening "sport = :$1") || return
    [ -n "$listeners" ] || return 0
    {
        printf '%s\n' "$listeners"
        set +f
        find /proc/[0-9]*/fd -lname 'socket:*' -printf '%l %h\n' 2>/dev/null
    } | awk '$1 == "tcp" { wanted["socket:[" $5 "]"] }
        $1 in wanted { split($2, part, "/"); print part[3] }'
}

# Prints the PIDs of the services in the list $1. Each is a unit, or the TCP port on which it listens. Fails if the
# listeners can't be read.
list_processes() {
    for service in $1; do
        case $service in
        *[!0-9]*) list_unit_processes "$service" ;;
        *) list_port_processes "$service" || return ;;
        esac
    done
    return 0
}
