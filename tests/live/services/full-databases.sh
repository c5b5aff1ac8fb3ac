#!/bin/bash
# The scripts of the probes find that the real PostgreSQL, MariaDB and Redis are full exactly when a client is refused.
# POSTGRESQL_BIN names the programs of another version of PostgreSQL.
# shellcheck disable=SC2317  # functions are called by name
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces perl localedef psql mariadbd mariadb-install-db redis-server
# shellcheck source=tests/assert
. "$(dirname "$0")/../../assert"
if [ $$ != 1 ]; then
    exec unshare --net --mount --pid --ipc --kill-child --mount-proc "$0" "$@"
fi
cd "$(dirname "$0")/../../../lua/scripts" || exit 2
scripts=$PWD
ip link set lo up && mount -t tmpfs none /run && mkfifo /run/never && cd /run || exit 2
failed=0

matches() { # PATTERN COMMAND…: the pattern is for the output and the exit code
    output=$("${@:2}" 2>&1; echo "exit $?")
    [[ $output =~ $1$ ]]
}
expect() { matches "$@" || { failed=1 && echo "line ${BASH_LINENO[0]}: \"$output\" instead of \"$1\""; }; }
await() {
    wait_for matches "$@" && return
    echo "line ${BASH_LINENO[0]}: \"$output\" instead of \"$1\""
    exit 1
}

# hold QUERY CLIENT…: opens a session, which stays open until `release`.
clients=()
hold() {
    local log=/run/session${#clients[@]}
    rm -f "$log"
    "${@:2}" < <(echo "$1" && cat /run/never) >"$log" &
    clients+=($!)
    await 'exit 0' test -s "$log"
}
release() {
    kill "${clients[@]}"
    clients=()
}
join() { (cd "$scripts" && cat "$@"); }
check() { sh -c "$(join linux/limit.sh probe/check.sh)" sh "$@"; }

# ---- PostgreSQL ----

bin=${POSTGRESQL_BIN:-$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)}
install -d -o postgres /run/postgresql /run/locale && localedef -i de_DE -f UTF-8 /run/locale/de_DE.UTF-8 || exit 2
as_postgres() { setpriv --reuid postgres --regid postgres --clear-groups env LOCPATH=/run/locale:/usr/lib/locale "$@"; }
start_cluster() { # PORT LANGUAGE
    local data=/run/postgresql/$1
    as_postgres "$bin/initdb" --no-sync --auth=trust --locale=C "$data" >/dev/null || exit 2
    printf '%s\n' "port = $1" "lc_messages = '$2'" 'max_connections = 5' 'superuser_reserved_connections = 2' \
        'shared_buffers = 2MB' "unix_socket_directories = '/run/postgresql'" >>"$data/postgresql.conf"
    sed -i 's/^#reserved_connections = 0/reserved_connections = 1/' "$data/postgresql.conf"
    as_postgres "$bin/pg_ctl" start -s -D "$data" -l "$data.log" && psql -qp "$1" -U postgres -c 'create user shop' || exit 2
}
logins=(sh -c "$(join remote/find_owner.sh remote/as_owner.sh)" sh /run/postgresql "$(join linux/limit.sh probe/postgresql.sh)" /run/postgresql)
export PGHOST=/run/postgresql PGDATABASE=postgres

start_cluster 5432 C
start_cluster 5433 de_DE.UTF-8
reserved=$(psql -U postgres -Atc "select sum(setting::int) from pg_settings where name like '%reserved_connections'")
for port in 5432 5433; do
    query="psql -p $port -U shop -c select"
    for ((i = reserved; i < 5; i++)); do
        await '^exit 0' "${logins[@]}" $port
        await 'exit 0' psql -p $port -U postgres -c '' # The probe's backend has had the time to end.
        hold 'select 1;' psql -p $port -U shop
    done
    expect 'exit 2' sh -c "$query"
    expect 'is full.*exit 75' "${logins[@]}" $port
    await '^exit 0' "${logins[@]}" $((5432 + 5433 - port))
    expect 'is full.*exit 75' check "$query 2>/dev/null" 10 "${logins[@]}" $port
    for ((i = 0; i < reserved; i++)); do
        hold 'select 1;' psql -p $port -U postgres
    done
    expect '(too many|zu viele).*exit 2' psql -p $port -U postgres -c ''
    expect 'is full.*exit 75' "${logins[@]}" $port
    release
    await '^exit 0' "${logins[@]}" $port
done
expect 'exit 0' grep 'zu viele' /run/postgresql/5433.log
expect '^exit 3' check 'exit 3' 10 "${logins[@]}" 5432
expect '^exit 1' check 'exit 75' 10

expect "can't query.*exit 127" "${logins[@]}" 5434
echo 'local all all scram-sha-256' >/run/postgresql/5433/pg_hba.conf
as_postgres "$bin/pg_ctl" reload -s -D /run/postgresql/5433
await "can't query.*exit 127" "${logins[@]}" 5433
kill -STOP "$(head -n 1 /run/postgresql/5432/postmaster.pid)"
expect "no answer.*exit 127" "${logins[@]}" 5432
expect '^exit 1' check false 0.2 "${logins[@]}" 5432

# ---- MariaDB, where root has a slot of its own ----

mkdir /run/mysqld && mariadb-install-db --no-defaults --datadir=/run/mysql --skip-test-db --innodb-log-file-size=4M &>/dev/null
mariadbd --no-defaults --user=root --datadir=/run/mysql --socket=/run/mysqld/mysqld.sock --innodb-log-file-size=4M \
    --max-connections=10 --lc-messages=de_DE 2>/dev/null &
mysql=(sh -c "$(join linux/limit.sh probe/mysql.sh)" sh 10 'it is unknown')
await 'exit 0' mariadb -e 'create user shop'
for _ in {1..10}; do
    expect '^exit 0' "${mysql[@]}"
    hold 'select 1;' mariadb --unbuffered -u shop
done
expect '1040.*exit 1' mariadb -u shop -e ''
await 'is full.*exit 75' "${mysql[@]}"
hold 'select 1;' mariadb --unbuffered
expect 'is full.*exit 75' "${mysql[@]}"
expect 'is full.*exit 75' check 'mariadb -e "" 2>/dev/null' 10 "${mysql[@]}"
release
await '^exit 0' "${mysql[@]}"

# ---- Redis ----

redis-server --maxclients 2 --requirepass secret --save '' >/dev/null &
redis=(sh -c "$(join linux/limit.sh probe/connect.sh)" sh 127.0.0.1 6379 'PING\r\n' 1 '' 10 '' '-ERR max number of clients')
await '^exit 0' "${redis[@]}"
hold ping redis-cli
hold ping redis-cli
expect 'is full.*exit 75' "${redis[@]}"
expect 'exit 75' check 'redis-cli -e ping' 10 "${redis[@]}"
expect 'is full.*exit 75' check 'redis-cli ping | grep -q PONG' 10 "${redis[@]}"
release
await '^exit 0' "${redis[@]}"

exit $failed
