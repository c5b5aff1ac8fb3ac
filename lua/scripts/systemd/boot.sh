# shellcheck shell=sh
# shellcheck disable=SC2034  # follows members.sh, and another script follows
# find_enabled_units UNIT: sets $enabled to the units of that service that start at boot: the unit itself, and enabled
# members or triggers, such as a socket, that a unit outside the service wants.
find_enabled_units() {
    read_service "$1"
    enabled=''
    for member in $seen; do
        if is_enabled "$member" && is_wanted_at_boot "$member"; then
            enabled="$enabled $member"
        fi
    done
}

is_enabled() {
    case $(systemctl is-enabled -- "$1" 2>/dev/null) in
    enabled*) return 0 ;;
    *) return 1 ;;
    esac
}

is_wanted_at_boot() {
    if [ "$1" = "$main_unit" ]; then
        return 0
    fi
    read_properties "$1" WantedBy,RequiredBy
    ! are_all_seen WantedBy RequiredBy
}
