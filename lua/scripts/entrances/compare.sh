# shellcheck shell=sh
# shellcheck disable=SC2154  # follows readiness/processes.sh and source.sh
# After the services $1 come the pairs "PATH TARGET" that list.sh has found on another server. Prints a word for each:
#
#   same       the path leads there too, or will once systemd has mounted it for the services
#   alike      it is a mount of such an export, but the file server may be another one
#   other      it leads elsewhere
#   missing    its directory has no such name
#   absent     that directory is missing too
#   unread     this login may not look, or the share is not mounted here
services=$1
shift

# Prints the name of an export's file server, and its addresses.
list_host_names() {
    host=${1#//} && host=${host%%/*} && host=${host%:} && host=${host#[[]} && host=${host%]}
    printf '%s\n' "$host"
    getent ahosts "$host" | cut -d ' ' -f 1
}

# The servers may spell the file server's name differently. Sets $is_alike if only those names are not known to be equal.
is_same_export() {
    set -- "${1%/}/" "${2%/}/"
    [ "$1" != "$2" ] || return 0
    [ "${1#*[!/]/}" = "${2#*[!/]/}" ] || return
    list_host_names "$1" | grep -qxF -e "$(list_host_names "$2")" || { is_alike=1 && false; }
}

is_export() { case $1 in //* | [!/]*:*) ;; *) false ;; esac; }

# A disk is mounted on one server only, so a link to it is compared by its text.
leads_to() { # PATH TARGET
    if is_export "$2"; then
        source=$(print_source "$1") && is_export "$source" && is_same_export "$source" "$2"
    else
        real=$(realpath -m -- "$1") && [ "$real" = "$(realpath -m -- "$2")" ] && return
        source=$(print_source "$1") && [ "$source" = "$(print_source "$2")" ]
    fi
}

is_required() { # UNIT
    for service in $services; do
        if show_members "$service" Requires | sed 's/"//g; s/\\\\/\\/g' | tr ' ' '\n' | grep -qxF -e "$1"; then
            return 0
        fi
    done
    return 1
}

will_lead_to() { # PATH TARGET
    ! is_mount_point "$1" && mount_unit=$(systemd-escape --path --suffix=mount -- "$1") && is_required "$mount_unit" &&
        what=$(systemctl show --value -p What -- "$mount_unit") || return
    if is_export "$what" && is_export "$2"; then
        is_same_export "$what" "$2"
    elif is_export "$what"; then
        is_same_export "$what" "$(print_source "$2")"
    else
        leads_to "${what:-none}" "$2"
    fi
}

# Prints the word for a path that does not lead to its target.
classify() { # PATH TARGET
    if error=$(stat -- "$1" 2>&1 >/dev/null); then
        if ! is_export "$2" && [ ! -e "$2" ] && is_mount_point "$1"; then echo unread; else echo other; fi
        return
    fi
    case ${error% (os error *)} in # uutils 0.8 appends that.
    *': No such file or directory' | *': Not a directory')
        if [ -d "${1%/*}/" ]; then echo missing; else echo absent; fi
        ;;
    *) echo unread ;;
    esac
}

list_mounts >/dev/null || exit
while [ $# -gt 0 ]; do
    is_alike=''
    if { leads_to "$1" "$2" || will_lead_to "$1" "$2"; } >/dev/null 2>&1; then
        echo same
    elif [ -n "$is_alike" ]; then
        echo alike
    else
        classify "$1" "$2"
    fi
    shift 2
done
