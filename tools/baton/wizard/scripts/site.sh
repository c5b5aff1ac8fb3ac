# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154  # lists; read_service sets $seen
# Reports the facts from which new_site.c finds all units of a service. Most come from linux/unit_links.sh.

# Prints the running services, except infrastructure and jobs.
list_running_services() {
    running=$(systemctl list-units --plain --no-legend --type=service --state=running) || return
    printf '%s\n' "$running" | while read -r unit _; do
        if [ -n "$unit" ] && ! is_infrastructure "$unit" && ! is_job "$unit"; then
            printf '%s\n' "$unit"
        fi
    done
}

# Reports the mount points that may be a share, and the services that have files open there.
print_storage_facts() {
    mounts=$(list_mounts) && services=$(list_running_services) || exit
    targets=$(printf '%s\n' "$mounts" | awk -F '\t' -v network=" $NETWORK_FILE_SYSTEMS " '
        $5 !~ /^\/[A-Za-z0-9\/._-]+$/ || $3 == "tmpfs" { next }
        index(network, " " $3 " ") || $5 !~ /^\/(boot|dev|etc|home|opt|proc|root|run|snap|sys|tmp|usr|var)(\/|$)/ { print $5 }' |
        sort -u)
    printf 'mount-point %s\n' $targets
    printf '%s\n' "$targets" | list_data_users | while read -r _ unit target; do
        if printf '%s\n' "$services" | grep -qxF -e "$unit"; then
            printf '%s\n' "mount-user $target $unit"
        fi
    done
}

# Reports whether the directory $1 is on this server, and a service works there, or keeps PHP's sessions there.
print_place_use() {
    if [ -h "$1" ] || [ ! -d "$1" ] || [ "$(run_limited 2 stat -c %m -- "$1" 2>/dev/null)" != "$(stat -c %m -- "${1%/*}")" ]; then
        return 0
    fi
    printf '%s\n' "$1" | list_data_users | awk '$2 ~ /\.service$/ { print "place-use", $1 }'
    find "$1" -maxdepth 1 -name 'sess_*' -printf 'place-use reads\n' -quit
}

# Prints the package of a unit.
find_package() {
    file=$(systemctl show --value -p FragmentPath -- "$1")
    [ -n "$file" ] || return 0
    dpkg-query --search -- "$file" | sed -n 's/^\([^ ]*\): .*/\1/p'
    rpm -qf --qf '%{NAME}\n' "$file" | grep -v ' '
} 2>/dev/null

# Prints the services in the package of a unit.
list_package_units() {
    for package in $(find_package "$1"); do
        dpkg-query --listfiles "$package" || rpm -ql "$package"
    done 2>/dev/null | grep -o '[^/]*\.service$'
}

# Reports the listening units in the package of the unit $1, such as nmbd beside smbd.
print_siblings() {
    siblings=$(list_package_units "$1" | tr '\n' ' ')
    for unit in $(printf '%s\n' "$listeners" | cut -d ' ' -f 2 | sort -u); do
        if is_in "$unit" "$siblings" && is_in "$unit" "$services"; then
            printf '%s\n' "beside $1 $unit runs too, and is in the package of $1"
        fi
    done
}

# Reports the ports that other machines reach, and the mail servers. Those may share nothing but the mailboxes.
print_client_ports() {
    printf '%s\n' "$listeners" | awk -v smtp=" $SMTP_PORTS " -v mailbox=" $MAILBOX_PORTS " '
        $1 == "listens" { print "serves", $2, $3 }
        $1 != "udp" && $3 == 25 { print "relays", $2 }
        $1 == "listens" && index(smtp, " " $3 " ") { receives[$2] }
        $1 == "listens" && index(smtp mailbox, " " $3 " ") && !($2 in port) { port[$2] = $3 }
        END { for (one in receives) for (other in port) print "beside", one, other, "serves mail too, on port", port[other] }'
}

# Reports the services with files open on the device $1, the oldest process first. A job would keep it from being
# unmounted, so its timers count too.
print_disk_users() {
    targets=$(list_device_mounts "$1") || exit
    printf '%s\n' "$targets" | list_disk_users | grep -o '^[^ ]*\.service' | print_candidates |
        sed 's/^unit \(.*\)/opens \1 writes/'
}

print_share_users() {
    users=$(printf '%s\n' "$1" | list_data_users) || exit
    printf '%s\n' "$users" | while read -r verb unit _; do
        if [ -n "$unit" ] && is_in "$unit" "$services"; then
            printf '%s\n' "opens $unit $verb"
        fi
    done
}

# On a server where nothing listens yet, a socket often has the name of its unit.
print_links() {
    links=$(list_links "$@") || exit
    printf '%s\n' "$links" | while read -r verb user rest; do
        case $verb in
        uses | unread) printf '%s\n' "$verb $user${rest:+ $rest}" ;;
        wants)
            printf '%s\n' "wants $user $rest"
            unit=${rest##*/}
            unit=${unit%.sock}.service
            if [ "${rest##*.}" = sock ] && ! is_infrastructure "$unit" && systemctl cat -- "$unit" >/dev/null 2>&1; then
                printf '%s\n' "uses $user $(systemctl show --value -p Id -- "$unit") $rest its-configuration"
            fi
            ;;
        esac
    done
}

# print_site_facts "UNIT, …" ["share PATH"|"disk DEVICE"]: reports on all running services, and on the given units. Their members are
# reported under their names.
print_site_facts() {
    listeners=$(list_listeners) && services=$(list_running_services) || exit
    services=$(printf '%s ' $services) named=$(printf '%s\n' "$1" | tr , ' ') members=''
    for service in $named; do
        read_service "$service"
        for member in $seen; do
            members="$members $member $service"
        done
    done
    facts=$(
        for unit in $services; do
            printf '%s\n' "running $unit" "account $unit $(systemctl show --value -p User -- "$unit")" | grep -v ' $'
        done
        # shellcheck disable=SC2046  # a list
        print_links $(printf '%s\n' $services $members | sort -u) || exit
        print_client_ports
        for service in $named; do
            print_siblings "$service"
        done
        case $2 in
        'disk '*) print_disk_users "${2#* }" ;;
        'share /'*) print_share_users "${2#* }" ;;
        esac
    ) || exit
    printf '%s\n' "$facts" | MEMBERS=$members awk '
        BEGIN { for (i = 1; i < split(ENVIRON["MEMBERS"], word); i += 2) service[word[i]] = word[i + 1] }
        $2 in service { $2 = service[$2] }
        $3 in service { $3 = service[$3] }
        $2 != $3 && !is_printed[$0]++'
}
