# shellcheck shell=sh
# shellcheck disable=SC2154  # follows the first part of linux/sockets.sh
# Prints "PORT COUNT" for each TCP port with clients, accepted or not. It is cheap, and tells when probe/sessions.sh is
# worth running. Connections from the addresses in $1, and from the controller, don't count. $2 is a process of the
# container in whose network to look, if any.
container=${2:-}
if [ -n "$container" ]; then
    ss() { nsenter --target "$container" --net ss "$@"; }
fi
fetch_sockets tcp state listening state established || exit
printf '%s\n' "$socket_text" | awk -v own=" $1 ${SSH_CONNECTION%% *} " '
    { port = $4; sub(/.*:/, "", port) }
    $1 == "LISTEN" { listens[port] = 1; next }
    {
        peer = $5
        sub(/(%.*)?:[0-9]+$/, "", peer)
        gsub(/\[(::ffff:)?|]/, "", peer)
        if (!index(own, " " peer " ")) count[port]++
    }
    END { for (port in listens) if (count[port]) print port, count[port] }'
