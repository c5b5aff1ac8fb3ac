# shellcheck shell=sh
# shellcheck disable=SC2317  # follows permit/common.sh and linux/mounts.sh; rescue.lua sets the variables, and calls the functions
# The functions of `baton-node rescue`.

fail() {
    printf 'baton-node: %s\n' "$*" >&2
    exit 1
}

warn() {
    echo "WARNING: this starts $group here without proof that it has stopped on the other servers." >&2
    echo "Two instances can destroy the data. Every other server must be off, or have stopped $group." >&2
}

has_address() { [ -n "$(ip -o address show to "${1%/*}")" ]; }

# find_interface CIDR: prints the interface with the narrowest subnet that contains the address.
find_interface() {
    for length in $(ip -o address show scope global | sed 's,^[^/]*/,,; s, .*,,' | sort -nru); do
        ip -o address show to "${1%/*}/$length" 2>/dev/null | grep -F "/$length "
    done | awk '{ print $2; exit }'
}

# check_address CIDR [INTERFACE]: fails if another machine answers for the address.
check_address() {
    set -- "$1" "${2:-$(find_interface "$1")}"
    [ -n "$2" ] || fail "no interface is in the subnet of ${1%/*}. Nothing was started. See: ip address"
    advice="Nothing was started. Stop $group on that server, or switch it off"
    if replies=$(perl -e "$neighbours" probe "$2" "${1%/*}" 2>/dev/null) && [ "$replies" != "${replies%listened}" ]; then
        for mac in ${replies%listened}; do
            ip -o link show | grep -qF " $mac " || fail "${1%/*} still answers, from $mac. $advice"
        done
    elif ! has_address "$1"; then
        # The ping makes the kernel ask for the neighbour again. A machine that ignores pings still answers that.
        ip neigh flush to "${1%/*}" dev "$2" >/dev/null 2>&1
        ping -c 1 -w 2 "${1%/*}" >/dev/null 2>&1
        case $?:$(ip neigh show to "${1%/*}" dev "$2"; ip route get "${1%/*}" 2>&1; ip -o link show dev "$2") in
        0:* | *REACHABLE*) fail "${1%/*} still answers. $advice" ;;
        *NO-CARRIER*) fail "can't check whether ${1%/*} answers: $2 has no link" ;;
        1:*INCOMPLETE* | 1:*FAILED*) ;;
        1:*" via "* | 1:*NOARP*) ;; # It is no neighbour, so only the ping can tell.
        *) fail "can't check whether ${1%/*} answers: is $2 up, and is perl or ping installed?" ;;
        esac
    fi
}

# check_drbd NAME: a disconnected secondary calls its copy up to date, even if the peer has written since.
check_drbd() {
    drbdsetup events2 --now "$1" | grep -qE '^exists (resource .* role:Primary|connection .* role:Secondary)' ||
        fail "DRBD $1 is not connected to a secondary, so this copy may be stale. Nothing was started. See baton-drbd(7)"
}

# check_share PATH MOUNTED: with "yes", the path must be a mount point. A stale or hanging share fails too.
check_share() {
    if [ "$2" = yes ] && ! is_mount_point "$1" 10; then
        fail "$1 is not mounted, or does not answer. Nothing was started. Mount it, and repeat this command"
    fi
    run_limited 10 stat -f "$1/." >/dev/null || fail "$1 does not answer. Nothing was started. Repair it, and repeat this command"
}

# add_address CIDR INTERFACE LABEL
add_address() {
    set -- "$1" "${2:-$(find_interface "$1")}" "$3"
    echo "adding $1"
    if ! has_address "$1"; then
        case $1 in
        *:*) ip address add "$1" dev "$2" nodad ;;
        *) ip address add "$1" dev "$2" ${3:+label "$3"} ;;
        esac || fail "can't add $1 to $2"
    fi
    echo "$2 ${1%/*}" | perl -e "$neighbours" announce >/dev/null 2>&1 ||
        arping -q -U -c 1 -I "$2" "${1%/*}" 2>/dev/null
}

# True if resource number $1 runs. Sets $last to its status line.
is_running() {
    last=$("status_$1" 2>&1 </dev/null | grep -E '^(stopped|starting|running|stopping|failed|unknown)[ :]' | tail -n 1)
    [ "${last%%[ :]*}" = running ]
}

# start_resource NUMBER NAME SECONDS GRACE: for GRACE seconds, the status may still be "stopped" or "failed".
start_resource() {
    echo "starting $2"
    advice='The resources before it still run. Fix the cause, and repeat this command'
    export BATON_SECONDS="$3" # as node.sh does
    "start_$1" >/dev/null </dev/null || fail "the start of $2 has failed. $advice"
    waited=0
    until is_running "$1"; do
        case $last in
        stopped* | failed*) limit=$4 ;;
        *) limit=$3 ;;
        esac
        waited=$((waited + 1))
        [ $waited -le "$limit" ] || fail "$2 does not run: ${last#*: }. $advice"
        sleep 1
    done
}
