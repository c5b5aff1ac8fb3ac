# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086  # follows linux/sockets.sh and container/network.sh
# Waits for a new client of the service on the TCP port $1, for about $seconds. Prints "arrived" as soon as the service
# has sent something on a connection that did not exist at first. Connections from the controller, this node, and the
# addresses in $2 are no clients. It reads no traffic.
#
# A short session may begin and end between two lists, so the kernel also reports each socket that it destroys. Where it
# can't, the lists remain.
filter="sport = :$1"
own=" $2 ${SSH_CONNECTION%% *} $(ip -o address | awk '{ sub("/.*", "", $4); printf "%s ", $4 }')"
fetch_sockets tcp state connected "$filter" || exit
before=$socket_text

# ss buffers its output, and never ends by itself.
list_ended() {
    run_limited "$1" ${inner:+nsenter --target ${inner% *} --net} stdbuf -oL ss -HntiE "$filter" 2>/dev/null
    [ $? = "$TIMED_OUT" ] || sleep "$1"
}

has_new_client() {
    awk -v own="$own" '
    $1 == "since" { is_later = 1; next }
    /^[A-Z]/ {
        peer = $5
        if (!is_later) is_old[peer] = 1
        is_client = !(peer in is_old)
        sub(/(%.*)?:[0-9]+$/, "", peer)
        gsub(/\[(::ffff:)?|]/, "", peer)
        is_client = is_client && peer !~ /^127[.]/ && !index(own, " " peer " ")
    }
    is_client && / data_segs_out:/ { is_found = 1 }
    END { exit !is_found }'
}

while [ "$seconds" -gt 0 ]; do
    seconds=$((seconds - 1))
    ended=$(list_ended 1)
    fetch_sockets tcp -i state connected "$filter" || exit
    if printf '%s\n' "$before" since "$ended" "$socket_text" | has_new_client; then
        echo arrived
        break
    fi
done
