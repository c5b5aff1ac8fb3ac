# shellcheck shell=sh
# Fails if the MySQL or MariaDB server of this node does not answer at its UNIX socket within $1 seconds. Any answer
# passes, even "access denied". A server that is not running is detected by the probe of its port instead.
client=$(command -v mariadb || command -v mysql) || exit 0
# With local-infile, the server could ask the client for any file.
timeout -s KILL "$1" "$client" --host=localhost --local-infile=0 --connect-timeout=3600 --execute='DO 1' >/dev/null 2>&1
if [ $? = 137 ]; then
    echo "no answer to a query within $1 s" >&2
    exit 1
fi
