# shellcheck shell=sh
# shellcheck disable=SC2016  # for perl
# Asks the PostgreSQL server with the socket directory $1 and the port $2 whether it admits clients. Exits with 75 if it
# is full, with 1 if it refuses all logins, and with 127, for no result, if it can't be asked. Runs as the owner of that
# directory, whose login is not logged as an error. The probe of the port detects a server that does not answer.
report_full() {
    echo 'PostgreSQL is full: all connections are in use, so new clients are refused. See max_connections' >&2
    exit 75
}

# Succeeds if the server refuses a login with SQLSTATE 53300. psql shows only the message, which may be translated.
has_no_slot() { # SOCKET
    perl -MSocket -e '
        alarm 3;
        socket my $socket, AF_UNIX, SOCK_STREAM, 0 or exit 1;
        connect $socket, pack_sockaddr_un $ARGV[0] or exit 1;
        my $startup = "\0\3\0\0user\0" . getpwuid($>) . "\0database\0postgres\0\0";
        syswrite $socket, pack("N", 4 + length $startup) . $startup;
        sysread $socket, my $reply, 1000;
        exit($reply !~ /^E.*\0C53300\0/s)' "$1" 2>/dev/null
}

for program in /usr/lib/postgresql/*/bin/psql /usr/pgsql-*/bin/psql psql; do
    [ ! -x "$program" ] || break
done
# This login may use a reserved slot, so it counts the others. reserved_connections is new in version 16.
answer=$(run_limited 3 "$program" --no-psqlrc --no-password --no-align --tuples-only --host="$1" --port="$2" \
    --dbname=postgres --command="SELECT 'free ' || current_setting('max_connections')::int
        - current_setting('superuser_reserved_connections')::int
        - coalesce(current_setting('reserved_connections', true)::int, 0) - count(*)
        FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()" 2>&1)
status=$?
case $status:$answer in
0:*'free '[1-9]*) exit 0 ;;
0:*'free '[0-]* | 2:*'too many clients already'*) report_full ;;
"$TIMED_OUT":*) answer='no answer within 3 s' ;;
2:*)
    "${program%psql}pg_isready" --quiet --host="$1" --port="$2" --dbname=postgres 2>/dev/null
    if [ $? = 1 ]; then
        echo 'PostgreSQL refuses all logins, as in a recovery. Baton does not restart it; see its log' >&2
        exit 1
    elif has_no_slot "$1/.s.PGSQL.$2"; then
        report_full
    fi
    ;;
esac
printf "the user %s can't query PostgreSQL: %s\n" "$(id -un)" "$(printf %s "$answer" | head -n 1)" >&2
exit 127
