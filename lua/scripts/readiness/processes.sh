# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154  # follows systemd/members.sh and linux/sockets.sh; $1 and $seen are lists
# Defines list_processes and its helpers for the script that follows.
export LC_ALL=C

# show_members UNIT PROPERTY: prints the values of the unit and its members.
show_members() { read_service "$1" && systemctl show --value -p "$2" -- $seen; }

# Prints the units among the services in the list $1, and their members.
list_members() {
    [ -d /run/systemd/system ] || return 0
    for service in $1; do
        case $service in *[!0-9]*) read_service "$service" && printf '%s\n' $seen ;; esac
    done
}

# list_open_paths PID…: prints "open<tab>PATH" for their open files and working directories.
list_open_paths() {
    for pid; do
        printf '%s\n' "/proc/$pid/fd" "/proc/$pid/cwd"
    done | xargs -r sh -c 'find "$@" -lname "/*" ! -lname "*[[:cntrl:]]*" -printf "open\t%l\n"' sh
} 2>/dev/null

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
