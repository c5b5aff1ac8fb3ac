# shellcheck shell=sh
# Returns 0 if the Postfix instance with the configuration directory $1 runs, 3 if it is stopped, and 9 if unknown.
check_master() {
    {
        read -r queue
        read -r daemons
    } <<END
$(postconf -c "$1" -h queue_directory daemon_directory 2>/dev/null)
END
    [ -x "$daemons/master" ] || return 9
    if "$daemons/master" -c "$1" -t >/dev/null 2>&1; then
        return 3
    fi
    [ -f "$queue/pid/master.pid" ] || return 9
    pid=$(tr -cd 0-9 2>/dev/null <"$queue/pid/master.pid")
    [ -d "/proc/${pid:-none}" ] || return 9
}
check_master "$1"
