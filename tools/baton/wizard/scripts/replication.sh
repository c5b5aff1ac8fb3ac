# shellcheck shell=sh
# Finds a service that copies its data between its own instances. Such a service must keep running on all servers.

# Prints the file that sets up replication for the unit $1. An instance that polls, or whose peer is down, has no
# connection to show.
find_replication_setting() {
    case $1 in
    slapd.service)
        setting='olcSyncrepl:|syncrepl[[:space:]]'
        set -- /etc/ldap/slapd.d /etc/ldap/slapd.conf /etc/openldap/slapd.d /etc/openldap/slapd.conf
        ;;
    redis.service | redis-server.service)
        setting='(replicaof|slaveof)[[:space:]]'
        set -- /etc/redis/redis.conf
        ;;
    mariadb.service | mysql*.service)
        setting='wsrep.cluster.address.*gcomm://[[:alnum:]]'
        set -- /etc/mysql /etc/my.cnf /etc/my.cnf.d
        ;;
    *) return 1 ;;
    esac
    grep -RlsiE --include='*.ldif' --include='*.conf' --include='*.cnf' -- "^($setting)" "$@" | head -n 1 | grep .
}

# print_peer_ports UNIT FILTER: prints those of the unit's own ports to which it is connected on the machines that the
# filter of ss(8) selects.
print_peer_ports() {
    for port in $(printf '%s\n' "$listeners" | grep -F "listens $1 " | cut -d ' ' -f 3 | sort -u); do
        connections=$(list_sockets tcp -e state established "dport = :$port and ( $2 )") || return
        for inode in $(printf '%s\n' "$connections" | cut -d ' ' -f 5); do
            if printf '%s\n' "$owners" | grep -qxF "owner $inode $1"; then
                echo "$port"
            fi
        done
    done
}

# print_replication "UNIT, …" "ADDRESS …": reports "replicates UNIT EVIDENCE". The addresses are the other servers'.
# shellcheck disable=SC2154,SC2086  # read_service sets $seen; a list of addresses
print_replication() {
    listeners=$(list_listeners) || exit
    owners=$(list_socket_owners)
    filter=$(printf ' or dst [%s]' $2)
    for service in $(printf '%s\n' "$1" | tr , ' '); do
        read_service "$service"
        for member in $seen; do
            if file=$(find_replication_setting "$member"); then
                printf '%s\n' "replicates $service it is set up for that in $file"
            fi
            ports=$(print_peer_ports "$member" "${filter# or }") || exit
            for port in $ports; do
                printf '%s\n' "replicates $service it is connected to port $port of another server"
            done
        done
    done
}
