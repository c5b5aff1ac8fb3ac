# shellcheck shell=sh
# shellcheck disable=SC2086  # members.sh sets lists of units
# The functions that `baton new` runs on a server as root. This file is sent after the functions of node.sh and of
# lua/scripts, and is followed by the lists SMTP_PORTS and MAILBOX_PORTS, and the call of one function.
# A report consists of lines of "KIND TEXT". Each kind needs a row in new_facts.c.
export LC_ALL=C
set +f

# Prints the instances of a hollow unit, such as postgresql@15-main.service.
list_instances() (
    is_hollow "$1" || exit 0
    read_properties "$1" ConsistsOf
    get_units ConsistsOf
    for member in $value; do
        case $member in "${1%.service}"@*.service) printf '%s\n' "$member" ;; esac
    done | sort
)

# Reports the instances of the unit $1, and those of them that other machines can reach.
print_instances() {
    for instance in $(list_instances "$1"); do
        printf '%s\n' "instance $1 $instance"
        listeners=$(list_listeners) || exit
        if printf '%s\n' "$listeners" | grep -qF -e "listens $instance " -e "udp $instance "; then
            printf '%s\n' "serving-instance $1 $instance"
        fi
    done
}

# Prints a unit's configuration in /etc without comments.
read_configuration() {
    case $1 in *.socket) systemctl cat -- "$1" ;; esac
    list_etc_paths "$1" | read_settings | cut -s -f 2-
}

# Prints the TCP ports of a stopped unit: those in its configuration, or else the one that is registered for its user.
find_configured_ports() {
    directive='(^|[{;])[[:space:]]*(port|listen|ListenStream|bind)[[:space:]=]+([^[:space:]]*:)?[1-9][0-9]*([[:space:];]|$)'
    ports=$(read_configuration "$1" | grep -Eio "$directive" | grep -Ev '127\.|localhost|\[::1]' |
        sed 's/[^0-9]$//; s/.*[^0-9]//')
    if [ -z "$ports" ]; then
        ports=$(getent services "$(systemctl show --value -p User -- "$1")/tcp" | awk '{ print $2 + 0 }')
    fi
    printf '%s\n' "$ports" | grep .
}

# print_sites SERVICE UNIT: reads a configuration like that of nginx, Apache or HAProxy. Reports "site SERVICE PORT NAME"
# for each virtual host, and "binds SERVICE PORT ADDRESS" for each address to listen on, with the port 0 if it has none.
print_sites() {
    read_configuration "$2" | sed 's/#.*//' | tr 'A-Z;{}<>,="'\' 'a-z\n\n\n\n\n    ' | SERVICE=$1 awk '
        function end_block(    port, name, i, k) {
            for (i = 1; i <= split(ports == "" ? 80 : ports, port); i++)
                for (k = 1; k <= split(names, name); k++)
                    print "site", ENVIRON["SERVICE"], port[i], name[k]
            ports = names = ""
        }
        function add_endpoint(address,    port) {
            port = 0
            if (address ~ /^([0-9.*]*:|\[.*]:|:::)?[0-9]+$/) {
                port = address
                sub(/.*:/, "", port)
                sub(/:?[0-9]+$/, "", address)
                ports = ports " " port
            }
            gsub(/[][]/, "", address)
            if (address ~ /^[0-9a-f]+[.:][0-9a-f.:]+$/)
                print "binds", ENVIRON["SERVICE"], port, address
        }
        function add_name(name) {
            sub(/^(https?:\/\/|\.)/, "", name)
            sub(/:[0-9]+$/, "", name)
            if (name ~ /^[a-z0-9][a-z0-9.-]*$/ && name ~ /[a-z]/ && name != "localhost")
                names = names " " name
        }
        $1 ~ /^(\/?virtualhost|frontend|backend)$/ || ($1 == "server" && NF == 1) { end_block() }
        $1 == "listen" && NF == 2 && $2 ~ /^[a-z][^:]*$/ { end_block() }
        $1 ~ /^(listen|listenstream|listen_addresses|bind|bind-address|virtualhost)$/ {
            for (i = 2; i <= NF; i++)
                add_endpoint($i)
        }
        $1 == "server_name" || $1 == "servername" {
            for (i = 2; i <= NF; i++)
                add_name($i)
        }
        sub(/.*(hdr(_dom)?\(host\)( lower)?|ssl_fc_sni|ssl_sni)( +-i| +-m +str| +-m +dom)*/, "") { add_name($1) }
        END { end_block() }'
}

# print_first_line ADDRESS PORT: reports how the port's greeting begins, or else its response to an HTTP request.
print_first_line() {
    # shellcheck disable=SC2016  # for bash
    run_limited 8 bash -c 'exec 3<>"/dev/tcp/$0/$1" || exit
        if ! read -r -t 2 -n 8 line <&3; then
            printf "HEAD / HTTP/1.0\r\n\r\n" >&3
            read -r -t 2 -n 8 line <&3
        fi
        printf "first-line %s\n" "$line"' "$1" "$2"
}

# print_redirect ADDRESS URL: requests the page from that address, and reports the target of a redirect.
print_redirect() {
    case $1 in *:*) set -- "[$1]" "$2" ;; esac
    curl -qgksSf --noproxy '*' --max-time 10 --connect-to "::$1:" -o /dev/null -w 'redirect %{redirect_url}\n' --url "$2"
}

# list_configured_units PATH…: prints the units of those files or drop-ins that have a port in their configuration.
list_configured_units() {
    for path; do
        unit=${path##*/}
        if [ ! -d "/etc/${unit%%[-@.]*}" ] || is_infrastructure "$unit"; then
            continue
        fi
        unit=$(systemctl show --value -p Id -- "${unit%.d}")
        if find_configured_ports "$unit" >/dev/null; then
            printf '%s\n' "$unit"
        fi
    done
}

# print_candidates [likely]: reports the units on stdin, and a job by its timers. Only a likely one is preselected.
print_candidates() {
    uniq | while read -r unit; do
        if is_infrastructure "$unit" || [ -n "$(list_instances "$unit")" ]; then
            continue
        fi
        if is_job "$unit"; then
            unit=$(list_timers "$unit")
        fi
        for name in $unit; do
            printf '%s\n' "unit $name" ${1:+"likely $name"}
        done
    done
}

# Reports the units that may be the service, the most likely first. A port in a package's configuration does not show
# that anybody uses the package.
print_candidate_units() {
    listeners=$(list_listeners) || exit
    {
        printf '%s\n' "$listeners" | awk '$1 == "listens" { print $2 }'
        list_configured_units /etc/systemd/system/*[!@].service.d
    } | print_candidates likely
    list_configured_units /run/systemd/generator/*.wants/*@*.service /lib/systemd/system/*[!@].service | print_candidates
    {
        printf '%s\n' "$listeners" | awk '$1 == "udp" || $1 == "loopback" { print $2 }'
        find /etc/systemd/system -maxdepth 1 -type f -name '*[!@].service' -printf '%f\n'
    } | print_candidates likely
}

# Prints the lines of $listeners for the members of the unit $1, under its name.
print_ports() {
    while read -r kind unit port address; do
        if [ "$kind" = unix ] || ! is_in "$unit" "$seen"; then
            continue
        fi
        printf '%s\n' "$kind $1 $port"
        if [ "$kind" = listens ]; then
            printf '%s\n' "bound $1 $port $address"
        fi
    done <<END
$listeners
END
}

# Prints the mount points of the device $1. Btrfs has a device number of its own, so the source is compared too.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
list_device_mounts() {
    table=$(list_mounts) || return
    number=$(stat -L -c '0x%t 0x%T' -- "$1" 2>/dev/null | xargs -r printf %d:%d)
    printf '%s\n' "$table" | cut -f 2,5,6 | while IFS='	' read -r device target source; do
        case $source in
        "$1") device=$number ;;
        /dev/*) [ ! "$source" -ef "$1" ] || device=$number ;;
        esac
        [ "$device" != "$number" ] || printf '%s\n' "$target"
    done
}

# print_service_facts "UNIT, …": reports the members and ports of each unit, which of the others it starts after, and all
# listening units.
print_service_facts() {
    listeners=$(list_listeners) || exit
    printf '%s\n' "$listeners" | while read -r kind unit _; do
        [ "$kind" = unix ] || is_infrastructure "$unit" || printf '%s\n' "listener $unit"
    done
    services=$(printf '%s\n' "$1" | tr , ' ')
    for service in $services; do
        for earlier in $(systemctl show --value -p After -- "$service"); do
            if is_in "$earlier" "$services"; then
                printf '%s\n' "after $service $earlier"
            fi
        done
        read_service "$service"
        for member in $seen; do
            printf '%s\n' "includes $service $member"
            for port in $(find_configured_ports "$member"); do
                printf '%s\n' "configured $service $port"
            done
            print_sites "$service" "$member"
        done
        print_ports "$service"
    done
}

list_drbd_resources() {
    if [ -e /proc/drbd ]; then
        drbdadm sh-resources
    fi
}

# Prints "disk DEVICE" for DRBD devices, logical volumes with a system ID, and file systems that are not in /etc/fstab.
list_candidate_disks() {
    for resource in $(list_drbd_resources); do
        drbdadm sh-dev "$resource"
    done | sed 's/^/disk /'
    lvs --foreign --noheadings -o lv_path -S 'vg_systemid!=""' | sed 's/^ */disk /; s/ *$//'
    lsblk -rno UUID,FSTYPE,TYPE | while read -r uuid type kind; do
        if [ "$kind" = lvm ]; then
            continue
        fi
        case $type in
        ext3 | ext4 | xfs)
            findmnt --fstab --evaluate --source "UUID=$uuid" >/dev/null || echo "disk /dev/disk/by-uuid/$uuid"
            ;;
        esac
    done
}

# Reports the host name, mounts, disks and addresses.
print_server_facts() {
    if ! command -v systemctl >/dev/null; then
        echo 'the server has no systemd' >&2
        exit 1
    fi
    echo "name $(uname -n | cut -d. -f1)"
    echo "boot $(cat /proc/sys/kernel/random/boot_id)"
    systemd-detect-virt --quiet --container || systemd-detect-virt --vm | sed '/^none$/d; s/^/hypervisor /'
    shares=$(list_mount_points $NETWORK_FILE_SYSTEMS) || exit
    printf '%s\n' "$shares" | sed -n 's/^./mount &/p'
    list_candidate_disks 2>/dev/null
    if command -v curl >/dev/null; then
        echo 'program curl'
    fi
    ip -o address show scope global | while read -r _ link _ address rest; do
        echo "address $address $link"
        case $rest in *secondary*) echo "secondary ${address%/*}" ;; esac
    done
}

# Reports the state of a hollow unit by its instances, or "hollow yes" if it has none.
print_hollow_state() {
    hollow=yes activity=inactive
    for member in $(systemctl show --value -p Wants -p Requires -- "$1"); do
        if is_in "$member" "$seen"; then
            hollow=no
        fi
        if is_in "$member" "$present"; then
            activity=active
        fi
    done
    printf '%s\n' "hollow $hollow" "ActiveState $activity"
}

# True if the unit has a configuration in /etc, or is a local one that can be enabled.
is_set_up() (
    read_properties "$1" FragmentPath,UnitFileState
    if has_property FragmentPath "/etc/systemd/system/$1" && has_property UnitFileState disabled; then
        exit 0
    fi
    for path in "${1%%[-@.]*}" "${1%%[-0-9.]*}" "${1%.service}.conf" "init.d/${1%.service}" "systemd/system/$1.d"; do
        if [ -n "$path" ] && [ -e "/etc/$path" ]; then
            exit 0
        fi
    done
    exit 1
)

# Reports a unit's state. Its relatives are its members, and the units that it is part of.
print_unit_state() {
    systemctl show -p Id,LoadState,UnitFileState -- "$1" | sed 's/=/ /'
    read_service "$1"
    if is_job "$1"; then
        echo 'job yes'
        list_timers "$main_unit" | sed 's/^/timer /'
    fi
    if ! is_infrastructure "$main_unit" && is_set_up "$main_unit"; then
        echo 'set-up yes'
    elif [ -f "/etc/systemd/system/$main_unit" ] && [ ! -h "/etc/systemd/system/$main_unit" ]; then
        echo 'set-up local'
    fi
    parents=$(systemctl show --value -p PartOf -- "$1")
    printf 'relative %s\n' $seen $parents
    if [ "$state" = running ]; then
        echo 'complete yes'
    else
        echo 'complete no'
    fi
    if is_hollow "$1"; then
        print_hollow_state "$1"
    else
        echo 'hollow no'
        systemctl show -p ActiveState -- "$1" | sed 's/=/ /'
    fi
}

# print_unit_names UNIT: reports the unit's names, also the aliases that exist only while it is enabled.
print_unit_names() {
    names=$(systemctl show --value -p Names -- "$1")
    aliases=$(systemctl cat -- "$1" | sed -n 's/^Alias=//p')
    printf 'unit-name %s\n' $names $aliases
}

# print_address_use ADDRESS INTERFACE: reports whether another machine has the address, by ARP or else ping.
print_address_use() {
    manage_address unique "$1" "$2"
    case $? in
    0) ;;
    3) echo 'answers yes' ;;
    *)
        if ping -c 1 -W 2 "$1" >/dev/null 2>&1; then
            echo 'answers yes'
        fi
        ;;
    esac
}

print_mount_state() {
    if [ ! -d "$1" ]; then
        echo "$1 is not a directory" >&2
        exit 1
    fi
    is_mount_point "$1"
    case $? in
    0) echo 'mounted yes' ;;
    1) ;;
    *) exit 1 ;;
    esac
}

# Reports facts about a disk. Its identity is equal on all servers if they share the disk, or have clones without a
# serial number. A DRBD secondary can read only its backing device.
print_disk_facts() {
    readable=$1
    for resource in $(list_drbd_resources); do
        [ "$(drbdadm sh-dev "$resource")" = "$(readlink -f "$1")" ] || continue
        printf '%s\n' "drbd $resource" "identity $resource"
        case $(drbdadm role "$resource") in Primary*) echo 'in-use yes' ;; esac
        readable=$(drbdadm sh-ll-dev "$resource")
    done
    if [ "$readable" != "$1" ]; then
        :
    elif volume=$(lvs --foreign --noheadings -o vg_name,lv_uuid,vg_systemid "$1" 2>/dev/null) && [ -n "$volume" ]; then
        echo "$volume" | awk '{
            print "volume-group", $1
            print "identity", $2
            print "system-id", $3 == "" ? "no" : "yes"
        }'
        if [ -b "$1" ]; then
            echo 'in-use yes'
        fi
    else
        serial=$(lsblk -nrso WWN,SERIAL "$1" 2>/dev/null | sort -u | xargs)
        if uuid=$(blkid -p -u filesystem -o value -s UUID "$1"); then
            echo "identity $uuid $serial"
        fi
        [ -z "$serial" ] || echo "serial $serial"
    fi
    blkid -p -u filesystem -o value -s TYPE "$readable" 2>/dev/null | sed 's/^/fstype /'
    targets=$(list_device_mounts "$1") || exit
    printf '%s\n' "$targets" | sed -n 's/..*/target &\nin-use yes/p'
    # The directories in which a mount of this disk would hide nothing, and would give the system nothing to run.
    { find /srv /mnt -mindepth 1 -maxdepth 1 -xdev -type d -empty 2>/dev/null; printf '%s\n' "$targets"; } |
        sed -nE 's,^/(srv|mnt)/[[:alnum:]][[:alnum:]_.-]*$,place &,p'
}

# test_self_fencing SHARE SCRIPT: dry-runs the script that enables self-fencing, and prints any obstacle.
test_self_fencing() {
    if answer=$(sh -c "$2" sh '' '' '' '' '' '' "$1" 2>&1 </dev/null); then
        echo "file-server $answer"
    else
        printf 'obstacle %s\n' "$(printf '%s\n' "$answer" | tail -n 1)"
    fi
}

# print_bounces SCRIPT
print_bounces() { run_limited 60 sh -c "$LIMIT_FUNCTION; $1" </dev/null; }

# print_recipient SCRIPT: without an answer, the wizard asks.
print_recipient() { run_limited 60 sh -c "$LIMIT_FUNCTION; $1" </dev/null || :; }

# print_mailboxes SCRIPT STORAGE: reports the first place of mail that is not shared. Reports nothing for a relay.
print_mailboxes() {
    places=$(run_limited 60 sh -c "$LIMIT_FUNCTION; $1" sh "$2" </dev/null) || exit
    printf '%s\n' "$places" | awk -F '\t' '
        $1 == "local" { print "local-mailbox", $2, "is", $3; exit }
        ($1 == "shared" || $1 == "unknown") && !seen[$1]++ { print "mailboxes", $1 }'
}

# edit_master_cf OPTION…: runs postconf, and reloads Postfix if it runs.
edit_master_cf() (
    PATH=$PATH:/usr/sbin:/usr/local/sbin
    postconf "$@" || exit
    if postfix status 2>/dev/null; then
        postfix reload
    fi
)

# set_soft_bounce SERVICE: for that service of master.cf.
set_soft_bounce() {
    option=$1/unix/soft_bounce
    before=$(PATH=$PATH:/usr/sbin:/usr/local/sbin postconf -Ph -- "$option" 2>/dev/null)
    if [ -n "$before" ]; then
        print_undo edit_master_cf -P -- "$option=$before"
    else
        print_undo edit_master_cf -PX -- "$option"
    fi
    edit_master_cf -P -- "$option=yes"
}

# control_unit VERB "UNIT…"
control_unit() {
    if [ "$1" = stop ] && read_service "$2"; then
        set -- stop "$2 $present"
    fi
    systemctl "$1" -- $2
}

# Terminates a login banner that lacks a final newline.
echo
