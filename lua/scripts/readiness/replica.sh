# shellcheck shell=sh
# Prints why the database of the unit $1 is a read-only replica, if it is one. Exits with 3 if MySQL does not answer.
case $1 in
mariadb* | mysql*)
    client=$(command -v mariadb || command -v mysql) || exit 3
    answer=$(run_limited 10 "$client" --host=localhost --local-infile=0 --batch --skip-column-names \
        --execute='SELECT @@read_only' 2>/dev/null) || exit 3
    case $answer in 1 | ON) echo 'read_only is set' ;; esac
    exit 0
    ;;
redis*)
    if grep -Eiqs '^(replicaof|slaveof)[[:space:]]' /etc/redis/redis.conf; then
        echo 'redis.conf has replicaof'
    fi
    exit 0
    ;;
slapd*)
    set -- /etc/ldap/slapd.d /etc/ldap/slapd.conf /etc/openldap/slapd.d /etc/openldap/slapd.conf
    if grep -REiqs '^(olcSyncrepl:|syncrepl[[:space:]])' "$@" &&
        ! grep -REiqs '^(olc)?(multiprovider|mirrormode):?[[:space:]]+(on|true|yes)' "$@"; then
        echo 'syncrepl without multiprovider'
    fi
    exit 0
    ;;
postgresql@*)
    cluster=${1#*@}
    cluster=${cluster%.service}
    data=$(pg_conftool -s "${cluster%%-*}" "${cluster#*-}" show data_directory)
    ;;
*) data=$(systemctl show --value -p Environment -- "$1" | sed -n 's/.*PGDATA=\([^ ]*\).*/\1/p') ;;
esac
# Debian's postgresql.service stands for all clusters.
for directory in ${data:-/var/lib/postgresql/*/*}; do
    if [ -e "$directory/standby.signal" ]; then
        printf '%s\n' "$directory has standby.signal"
    fi
done
