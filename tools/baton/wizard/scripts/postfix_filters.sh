# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154  # new_server.sh sets $listeners and $seen, which are lists
# Finds the units to which Postfix hands its mail: content filters, milters, policy services, LMTP servers and lookup
# services. postconf expands the variables, and joins the lines.

# run_unit_postconf UNIT OPTION…
run_unit_postconf() (
    PATH=$PATH:/usr/sbin:/usr/local/sbin
    case $1 in
    postfix@postfix-*) instance=${1#postfix@} ;;
    *) instance=postfix ;;
    esac
    shift
    postconf -c "/etc/${instance%.service}" "$@" 2>/dev/null
)

# Reads settings and services. Prints "unix PATH" or "inet PORT HOST" for each word that names a socket.
parse_postfix_endpoints() {
    sed -E 's,_sasl_path *= *([^ :]*/), unix:\1,g
        s/(smtpd_proxy_filter *= *):?([0-9]+)( |$)/\1 localhost:\2 /g
        s,argv=[^ ]*/spamc( |$), localhost:783 ,' | tr -s ' \t,{}=' '\n' | awk '
        match($0, /(^|:)(unix|local):[^:]+/) && $0 !~ /:inet:/ {
            split(substr($0, RSTART + (RSTART > 1)), parts, ":")
            print "unix", parts[2]
            next
        }
        match($0, /\[[^]]+\]/) {
            host = substr($0, RSTART + 1, RLENGTH - 2)
            sub(/^[Ii][Pp][Vv]6:/, "", host)
            split(substr($0, RSTART + RLENGTH), parts, ":")
            if (parts[2] != "") print "inet", parts[2], host
            else if (RSTART > 1) print "inet", "lmtp", host
            next
        }
        /^[A-Za-z0-9._:-]+$/ && (count = split($0, parts, ":")) > 1 {
            if (parts[1] == "socketmap") count--
            if (parts[count] ~ /^[0-9]+$/ || (count > 2 && parts[count - 1] != "inet" && parts[count] ~ /^[a-z]+$/))
                print "inet", parts[count], (parts[count - 1] ~ /^(inet)?$/ ? "localhost" : parts[count - 1])
            else if (parts[1] ~ /lmtp/)
                print "inet", "lmtp", parts[count]
            else if (parts[1] == "localhost" || parts[1] ~ /^127\./)
                print "inet", parts[count], parts[1]
        }' | sort -u
}

is_own_host() { # NAME_OR_ADDRESS
    case $1 in
    localhost | 127.* | ::1) return 0 ;;
    esac
    own=$(ip -o address | awk '{ sub(/\/.*/, "", $4); print $4 }')
    run_limited 3 getent ahosts -- "$1" | cut -d ' ' -f 1 | sed 's/^127\..*/127.0.0.1/' | grep -qxF -e "$own"
}

# Prints the transports and FILTER actions in the source files of the tables that the settings on stdin name.
read_postfix_tables() {
    grep -Eo '\b(hash|btree|lmdb|cdb|texthash|regexp|pcre|cidr):/[^ ,}]+' | cut -d : -f 2 | sort -u | while read -r file; do
        run_limited 10 grep -IhsE --devices=skip '^[^#]*([[:space:]]FILTER[[:space:]]|:(unix|inet):|:\[?(127\.|localhost|::1))' "$file"
    done | sed 's/^[^[:space:]]*//' | sort -u | head -n 200
}

# Prints the local TCP ports and the Unix sockets that the Postfix of the unit $1 connects to. A daemon in a chroot
# finds an absolute path below the queue.
list_postfix_endpoints() {
    queue=$(run_unit_postconf "$1" -xh queue_directory) || return 0
    settings=$(
        run_unit_postconf "$1" -nx | grep -Ev '^(mynetworks|[a-z_]*_interfaces|[a-z_]*_hosts) ='
        run_unit_postconf "$1" -Mx | cut -d ' ' -f 2-
    )
    {
        printf '%s\n' "$settings"
        printf '%s\n' "$settings" | read_postfix_tables
    } | parse_postfix_endpoints | while read -r family place host; do
        case $family:$place in
        unix:/*) printf '%s\n' "$place" "$queue$place" ;;
        unix:*) printf '%s\n' "$queue/$place" ;;
        inet:lmtp) ! is_own_host "$host" || run_unit_postconf "$1" -xh lmtp_tcp_port ;;
        inet:*[!0-9]*) ! is_own_host "$host" || getent services -- "$place/tcp" | awk '{ print $2 + 0 }' ;;
        *) ! is_own_host "$host" || printf '%s\n' "$place" ;;
        esac
    done
}

# Prints "UNIT PATH" for the listeners on the Unix sockets whose paths are on stdin. A listener may have bound its socket
# by another path, such as one through /var/run.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
list_socket_units() {
    bound=$(list_sockets unix -l | awk '$1 == "u_str" { print $9 }' | grep -Ex '/[[:alnum:]/._@-]+' | sort -u)
    owners=$(list_socket_owners)
    while read -r wanted; do
        for path in $bound; do
            [ "$path" -ef "$wanted" ] || continue
            for inode in $(list_sockets unix -l src "$path" | awk '{ print $5 }'); do
                printf '%s\n' "$owners" | awk -v inode="$inode" -v path="$path" '$1 == inode { print $2, path }'
            done
        done
    done | sort -u
}

# Like print_companions, for a unit of Postfix, which need not run.
print_postfix_companions() {
    named=$(list_postfix_endpoints "$1")
    {
        printf '%s\n' "$named" | grep ^/ | list_socket_units
        printf '%s\n' "$listeners" | while read -r kind unit port _; do
            if [ "$kind" != udp ] && [ "$kind" != unix ] && printf '%s\n' "$named" | grep -qxF -e "${port:-none}"; then
                printf '%s\n' "$unit $port"
            fi
        done
    } | while read -r unit place; do
        is_in "$unit" "$seen" || is_infrastructure "$unit" ||
            printf '%s\n' "companion $unit listens on $place, which the configuration of $1 names"
    done
}
