# shellcheck shell=sh
# Fails if the MySQL or MariaDB server of this node does not answer at its UNIX socket within $1 seconds. Any answer
# passes, even "access denied". Exits with 127, for no result, if it can't ask that server, and with 75 if
# the server has no free connection. $2 says what it means that the server can't be asked.
if ! client=$(command -v mariadb || command -v mysql); then
    echo "neither mariadb nor mysql is installed, so $2" >&2
    exit 127
fi
# With local-infile, the server could ask the client for any file.
answer=$(run_limited "$1" "$client" --host=localhost --local-infile=0 --connect-timeout=3600 --batch \
    --skip-column-names --execute="SHOW STATUS LIKE 'Threads_connected'; SELECT @@max_connections" 2>&1)
code=$?
if [ $code = "$TIMED_OUT" ]; then
    echo "no answer to a query within $1 s" >&2
    exit 1
elif [ $code -gt "$TIMED_OUT" ]; then
    echo "$client could not run, or was killed, so $2" >&2
    exit 127
fi
# The administrator gets one connection beyond the limit.
if printf '%s\n' "$answer" | awk '$1 == "Threads_connected" { used = $2 }
    /Too many connections|ERROR 1040|: 1040 - / || (/^[0-9]+$/ && used > $1 + 0) { is_full = 1 }
    END { exit !is_full }'; then
    echo 'the server is full: all connections are in use, so new clients are refused. See max_connections' >&2
    exit 75
fi
case $answer in
*'ERROR 2002'*)
    echo "the server is not at the default socket, so $2" >&2
    exit 127
    ;;
esac
