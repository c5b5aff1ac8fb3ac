# shellcheck shell=sh
# Fails if the PostgreSQL server with the socket directory $1 and the port $2 refuses all logins. Runs as the owner of
# that directory, whose login is not logged as an error. The probe of the port detects a server that does not answer.
for program in /usr/lib/postgresql/*/bin/pg_isready /usr/pgsql-*/bin/pg_isready pg_isready; do
    [ ! -x "$program" ] || break
done
"$program" --quiet --host="$1" --port="$2" --dbname=postgres 2>/dev/null
case $? in
0) ;;
1)
    echo 'PostgreSQL refuses all logins, as in a recovery. Baton does not restart it; see its log' >&2
    exit 1
    ;;
*)
    echo "pg_isready is missing, or gets no answer in $1" >&2
    exit 127
    ;;
esac
