# shellcheck shell=sh
# Fails if the MySQL or MariaDB server of this node does not answer at its UNIX socket within $1 seconds. Any answer
# passes, even "access denied". Exits with 127, for no result, if it can't ask that server.
if ! client=$(command -v mariadb || command -v mysql); then
    echo 'neither mariadb nor mysql is installed, so a hang is noticed late. Give the resource a check' >&2
    exit 127
fi
# With local-infile, the server could ask the client for any file.
error=$(timeout -s KILL "$1" "$client" --host=localhost --local-infile=0 --connect-timeout=3600 --execute='DO 1' 2>&1)
if [ $? = 137 ]; then
    echo "no answer to a query within $1 s" >&2
    exit 1
fi
case $error in
*'ERROR 2002'*)
    echo 'the server is not at the default socket, so a hang is noticed late. Give the resource a check' >&2
    exit 127
    ;;
esac
