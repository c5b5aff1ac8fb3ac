# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034  # follows common.sh, linux/limit.sh, linux/share_users.sh and linux/sign.sh
# Renews the lease, and prints the deadline for timer.pl. The arguments are the group, the node's directory on the share, the
# first grant, the lease and the watchdog interval in seconds, and the stop script of shutdown.lua. $AS is the command
# prefix for the share. The controller waits for the lease and the watchdog interval, so the deadline is $grace after the
# lease's end, and systemd's watchdog one second after that.
directory=$2 lease=$(($4 * 100)) grace=$(($5 * 100 - 100)) tick=$(($5 * 25)) stop_list=$6
first_grant=$3 key_file=${6%/*}/key as=$AS

# on_share SCRIPT [ARGUMENT…]: runs the script in the node's directory on the share. The first grant identifies that
# directory, so that the owner of the share can't offer a second one, which a revocation would miss.
on_share() {
    script="[ -d $first_grant ] || exit; $1"
    shift
    run_in "$directory" "$script" "$@"
}

sleep_centiseconds() { sleep "$(($1 / 100)).$(($1 / 10 % 10))$(($1 % 10))"; }

# Sets $since to the time of the newest renewal, and $left to the time until the deadline.
read_lease() {
    for source in controller share; do
        if read -r stamp <"$state/$source" && [ "$stamp" -gt "$since" ]; then
            since=$stamp
        fi
    done
    read_clock
    left=$((since + lease + grace - now))
}

# True while a request of the controller is changing something on this node; see record_operation in node.sh.
has_request() {
    for record in "/run/baton-node-0/$group"@*; do
        [ -s "$record" ] || continue
        IFS=: read -r pid _ <"$record" || continue
        if [ -e "/proc/${pid:-none}" ]; then
            return 0
        fi
    done
    return 1
}

holds_grant() { read_grant && [ "$held" = "$1" ]; }

# Makes node.sh refuse starts. Fails if the controller has replaced the grant $1 in the meantime.
block_starts() (
    lock_state || exit
    holds_grant "$1" || exit
    : >"$state/stopping" || exit
    read_clock
    write_state barred "${now}0"
)

# stop_resources COMMAND…: runs the stop command and the sync. Fails if a request was in progress, because a start that
# was admitted earlier may outlast the stop.
stop_resources() {
    was_idle=true
    if has_request; then
        was_idle=false
    fi
    "$@" || return
    $was_idle || return
    sh "$stop_list" sync
}

# Stops the resources and disarms the watcher. Half of the remaining time is reserved for the kill and the sync. If
# those fail and the controller has replaced the grant $1, the stop is left to the controller.
stop_and_disarm() {
    echo "the grant is revoked: stopping the resources of $group"
    read_lease
    half_seconds=$((left / 200)).$((left / 20 % 10))
    if ! stop_resources run_limited "$half_seconds" sh "$stop_list" stop; then
        until stop_resources sh "$stop_list" kill; do
            sleep_centiseconds 20
            if ! holds_grant "$1" && rm -f "$state/stopping"; then
                return
            fi
        done
    fi
    flock "$state" rm -f "$state/grant" # arm.sh must not write it again after this.
}

# Replaces the revoked grant $1 by the newer one that a standby has put beside it. Fails if there is none.
accept_offer() (
    # Changing the directory invalidates the client's cache. Offers are names, not files: the server could grant an NFS
    # delegation to a client that reads a file, which would delay a revocation.
    offers=$(on_share '
        cd "$1" || exit
        mkdir poll
        rmdir poll && echo new-*/*' "$1")
    offer=${offers##*new-}
    number=${offer%%/*}
    [ "$number" -gt "$1" ] || exit
    signature=$(sign "grant ${directory##*/} $number" <"$key_file") || exit
    [ "$offer" = "$number/$signature" ] || exit
    lock_state || exit
    read_grant || exit
    [ "$number" -gt "$held" ] || exit
    write_state grant "$number"
)

# Waits for the controller to replace the revoked grant $1, which it does if this node was only stalled or cut off for a
# moment. A standby also names the new grant on the share, because a new login may take too long.
# Fails when it is time to stop the resources instead: that gets a quarter of the lease, but at least 5 s.
await_grant() {
    read_clock
    earliest=$((now + lease / 5)) reserve=$((lease > 2000 ? lease / 4 : 500))
    while holds_grant "$1"; do
        if accept_offer "$1"; then
            return 0
        fi
        read_lease
        if [ "$now" -ge $earliest ] && [ $left -le $reserve ]; then
            return 1
        fi
        sleep_centiseconds 20
    done
}

# Renews the lease by creating directories on the share. Only this process touches the share, so only it can hang. The
# file server answers each mkdir itself, whereas a stat may be cached. mkdir -p is avoided, because it would succeed in
# the mount point of a missing share.
renew_on_share() {
    last=
    while read_clock && read_grant; do
        if on_share 'exec mkdir -m 755 "$1/alive/$2"' "$held" "$now" ||
            on_share 'mkdir -m 755 "$1"; mkdir -m 755 "$1/alive" "$1/alive/$2"' "$held" "$now"; then
            write_state share "$now"
            [ -z "$last" ] || on_share 'exec rmdir "$1"' "$last"
            last=$held/alive/$now
        elif on_share '[ -f "$1/alive" ] && [ ! -d "$1/drill" ]' "$held"; then
            if await_grant "$held"; then
                continue
            fi
            block_starts "$held" || continue
            stop_and_disarm "$held" 2>&1
            return
        fi
        sleep_centiseconds $((lease / 10))
    done 2>/dev/null
}

exec 3>&1 >&2
has_own_kernel || fail 'this node has no kernel of its own'
# The controller relies on this first lease only after it has seen the watcher, so a revocation comes later.
read_clock
since=$now
echo $((since + lease + grace)) $grace >&3 || exit
echo "$now" >"$state/controller" || exit
echo "$now" >"$state/share" || exit
write_state grant "$3" || exit
renewal=none
while [ -e "$state/grant" ]; do
    read_lease
    echo $((since + lease + grace)) $grace >&3
    if [ ! -e "/proc/$renewal" ]; then # Restart the renewal process: a shell exits when it can't fork.
        renew_on_share 3>&- &
        renewal=$!
    fi
    sleep_centiseconds $((left < 2 * tick ? 10 : tick)) # A last-minute renewal must reach the timer.
done
kill -s KILL "$renewal" 2>/dev/null || : # The renewal may hang on the share.
