# shellcheck shell=sh
# Follows sockets.sh.
# Prints whether a process listens on the TCP port $1, at a wildcard address or at one of the addresses in $2. A
# listener at any other address may be another group's service, and counts only if a login or cron has started it.
# With more arguments, identify.sh follows, and this script only defines functions.
#
# Many servers close their port before they write their data. So a listener in a login session, as after `su -`, or one
# that identify.sh has seen, counts until its process has exited. $notes/UID.PID has its start time and its verdict.
port=$1 addresses=$2 notes=/run/baton-listeners-${2%% *}-$1

# Sets $born to the start time of the process $1. Fails if the process has exited.
read_start_time() {
    stat=$(cat "/proc/$1/stat") || return # The name may contain a newline.
    # shellcheck disable=SC2086  # split into fields
    set -- ${stat##*) }
    process_state=$1 threads=${18} born=${20}
    if [ "$process_state" = Z ]; then
        [ "$threads" != 1 ]
    fi
} 2>/dev/null

# record_processes UID VERDICT PID…
record_processes() {
    prefix=$notes/$1 noted_verdict=$2
    shift 2
    (umask 022 && mkdir -p "$notes") || return
    for pid; do
        read_start_time "$pid" || continue
        echo "$born $noted_verdict" >"$notes/.$$" && mv "$notes/.$$" "$prefix.$pid"
    done
} 2>/dev/null

# Prints "UID PID VERDICT" for each recorded process that still runs.
list_recorded() {
    for note in "$notes"/*; do
        read -r noted noted_verdict <"$note" || continue
        key=${note##*/}
        if read_start_time "${key#*.}" && [ "$born" = "$noted" ]; then
            echo "${key%.*} ${key#*.} $noted_verdict"
        else
            rm -f "$note"
        fi
    done
} 2>/dev/null

# Prints the processes that hold one of the $sockets of the user $1, except init. $2 is an optional timeout.
list_holders() {
    {
        echo "$sockets"
        ${2:+run_limited "$2"} find /proc/[0-9]*/fd -lname 'socket:*' -printf '%l %h\n'
    } | awk -F '[ /]' -v uid="$1" '
        $1 == uid { wanted["socket:[" $2 "]"] }
        $1 in wanted && $4 != 1 && !seen[$4]++ { print $4 }'
} 2>/dev/null

# True if the socket at $address, in the control group $socket_group, may be the group's.
is_relevant() {
    case " * 0.0.0.0 :: 127.0.0.1 ::1 $addresses " in *" $address "*) return 0 ;; esac
    # $addresses may have a host name, or another spelling of an IPv6 address.
    # shellcheck disable=SC2086
    run_limited 1 getent ahosts $addresses | cut -d ' ' -f 1 | grep -Fxq -- "$address" ||
        printf '%s\n' "$socket_group" | grep -Eq '/(session-[^/]*[.]scope|(sshd?|crond?)(@[^/]*)?[.]service)$'
}

# Sets $sockets to lines "UID INODE ADDRESS", and $session_users to the UIDs that listen in a login session. A socket
# has the UID of its creator, which a setuid program that inherits it does not change.
read_sockets() {
    sockets='' session_users=''
    fetch_sockets tcp -e state listening "sport = :$port" 2>/dev/null || fetch_from_proc "$port" || exit 1
    [ -n "$socket_text" ] || return 0
    listing=$(parse_sockets) || exit 1
    while read -r _ _ _ _ inode uid socket_group _ address; do
        is_relevant || continue
        case $socket_group in */session-*) session_users="${session_users% "$uid"} $uid" ;; esac
        sockets="$sockets$uid $inode $address
"
    done <<END || exit 1
$listing
END
}

print_port_status() {
    read_sockets
    # shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
    [ /proc/self/ns/net -ef /proc/1/ns/net ] || session_users=''
    # The search is limited, or a user with many open files could make every status check time out.
    for uid in $session_users; do
        # shellcheck disable=SC2046  # a list
        list_recorded | grep -q "^$uid " || record_processes "$uid" unsure $(list_holders "$uid" 2)
    done
    if [ -n "$sockets" ]; then
        echo 'running: a process'
    elif [ -d "$notes" ] && list_recorded | grep -qv ' other$'; then
        echo 'stopping: a process'
    else
        echo 'stopped: nobody listens'
    fi
}

if [ $# -le 2 ]; then
    print_port_status
fi
