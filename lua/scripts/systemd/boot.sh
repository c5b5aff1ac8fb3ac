# shellcheck shell=sh
# shellcheck disable=SC2154,SC2034  # follows state.sh, and another script follows
# find_enabled_units UNIT: sets $enabled to the units of that service that start at boot: the unit itself, and enabled
# members or triggers, such as a socket, that a unit outside the service wants.
find_enabled_units() {
    read_state "$1"
    enabled=''
    for member in $seen; do
        case $(systemctl is-enabled -- "$member" 2>/dev/null) in enabled*) ;; *) continue ;; esac
        properties=$NL$(systemctl show -p WantedBy,RequiredBy -- "$member")$NL || exit 1
        get_units WantedBy && users=$value && get_units RequiredBy
        [ "$member" != "${seen%% *}" ] || users=boot
        for user in $users $value; do is_in "$user" "$seen" || { enabled="$enabled $member" && break; }; done
    done
}
