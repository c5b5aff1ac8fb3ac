# shellcheck shell=sh
# shellcheck disable=SC2154  # follows source.sh
# The arguments are the pairs "PATH TARGET" that list.sh has found on another server. Prints one word for each:
#
#   same       the path leads there too, or will once systemd has mounted it for a service
#   missing    nothing has that name
#   other      it leads elsewhere
#   unread     this login may not look
export LC_ALL=C

is_on_file_server() {
    resolve_mount "$1" && case " $NETWORK_FILE_SYSTEMS " in *" $mount_type "*) ;; *) false ;; esac
}

# A disk is mounted on one server only, so a link to it is compared by its text.
leads_to() { # PATH TARGET
    if [ "$1" = "$2" ]; then
        is_on_file_server "$1"
    else
        real=$(realpath -m -- "$1") && [ "$real" = "$(realpath -m -- "$2")" ] && return
        source=$(print_source "$1") && [ "$source" = "$(print_source "$2")" ]
    fi
}

is_mounted_on_demand() {
    systemctl show --value -p RequiredBy -- "$(systemd-escape --path --suffix=mount -- "$1")" | grep -q '[.]service'
} 2>/dev/null

list_mounts >/dev/null || exit
while [ $# -gt 0 ]; do
    if leads_to "$1" "$2" 2>/dev/null || is_mounted_on_demand "$1"; then
        echo same
    elif error=$(stat -- "$1" 2>&1 >/dev/null); then
        echo other
    else
        case $error in
        *': No such file or directory' | *': Not a directory') echo missing ;;
        *) echo unread ;;
        esac
    fi
    shift 2
done
