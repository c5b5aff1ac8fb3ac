# shellcheck shell=sh
# shellcheck disable=SC2154  # follows linux/sockets.sh
# Prints the kernel's counters for the clients of the service on the TCP port $1, on all ports of the same unit.
# Connections from the addresses in $2, and from the controller, are no sessions. $3 is the port's protocol, if known.
# Times are seconds; 9999 is never.
#
#   ports     those ports, first $1
#   open      the connections that the service has accepted; `here` are those on the port $1
#   older     those of them that are known to be over $5 seconds old; likewise `older_here`
#   inodes    the sum of their inodes, which changes when one comes or goes
#   queued    the connections that the service has not accepted
#   spoke     since it has sent anything
#   answered  since it has sent anything in a session that is past its greeting and its TLS handshake, or read an upload
#   served    the sessions that it has answered within 15 s, and that do not wait
#   waiting   the requests that have waited for over 2 s, also those of Baton, and of clients that have given up
#   waited    the longest wait of a client. Unless most wait, one that is older than the last answer is just slow.
#   draining  the sessions whose client is fed from the kernel's buffer
#   fed       since such a client has got data from a buffer that has no room for a write
#   moved     the bytes that the service itself has written to the open connections, or read from them
#
# The kernel also sends without the service: it repeats data for a client that has vanished, and drains its buffer to a
# slow one. Neither is an answer.
#
# The web has rules of its own. A download that stalls is a wait: if it has only ended, its client loses nothing. A short
# message right after an answer is none: WebSocket and HTTP/2 clients acknowledge what they get.
listeners=$(list_sockets tcp -le) || exit
read -r queued ports filter <<EOF
$(printf '%s\n' "$listeners" | awk -v wanted="$1" '
    $8 == wanted && $7 ~ /[.]service$/ { is_own[$7] = 1 }
    { queue[NR] = $3; cgroup[NR] = $7; port[NR] = $8 }
    END {
        for (i = 1; i <= NR; i++) {
            if (port[i] != wanted && !(cgroup[i] in is_own)) continue
            if (port[i] == wanted) queued += queue[i]
            if (is_listed[port[i]]++) continue
            filter = filter (filter ? " or" : "") " sport = :" port[i]
            if (port[i] != wanted) others = others "," port[i]
        }
        print queued + 0, wanted others, filter
    }')
EOF
if [ -z "$filter" ]; then
    echo "nothing listens on port $1" >&2
    exit 1
fi
fetch_sockets tcp -iem state established state close-wait "( $filter )" || exit
printf '%s\n' "$socket_text" | awk -v own=" $2 ${SSH_CONNECTION%% *} " -v queued="$queued" -v ports="$ports" \
    -v port="$1" -v protocol="$3" -v old="${5:-9999}" '
    function get(name,    at) {
        at = index(line, " " name ":")
        return at ? substr(line, at + length(name) + 2, 20) + 0 : 0
    }
    function min(a, b) { return a < b ? a : b }
    function get_memory(name) { return match(line, "," name "[0-9]+") ? substr(line, RSTART + length(name) + 1, 20) + 0 : 0 }
    function parse(    field) {
        if (split(line, field, " ") < 5 || get("ino") == 0) return 0
        is_closed = field[1] != "ESTAB"
        is_unread = field[2] + 0 > is_closed
        is_sending = field[3] + 0 > 0
        is_here = index(field[4] " ", ":" port " ") > 0
        is_plain = protocol == "http" && is_here
        peer = field[5]
        sub(/(%.*)?:[0-9]+$/, "", peer)
        gsub(/\[(::ffff:)?|]/, "", peer)
        requests = get("data_segs_in"); replies = get("data_segs_out"); received = get("bytes_received")
        heard = get("lastrcv") / 1000; sent = get("lastsnd") / 1000
        is_old = heard > old + 0 || sent > old + 0 || get("busy") / 1000 > old + 0
        handled = get("bytes_acked") + field[3] + received - field[2]
        if (is_sending && get("lastack") / 1000 > sent) sent = get("lastack") / 1000
        return 1
    }
    function count(    is_stream, is_late, is_session, is_upload, is_receipt, has_asked, waits, answer) {
        is_stream = heard - sent > 1 && replies > 3 + (heard - sent) / 2
        is_late = is_web && requests > 0 && heard - sent > 1
        # A TLS handshake takes up to three segments, and over 200 bytes.
        is_session = replies > 0 && (is_plain || requests > 3 || (requests > 1 && received < 200))
        is_upload = !is_unread && sent - heard > 2 && received > 65536 + get("bytes_acked")
        is_receipt = is_web && is_session && sent - heard < 1 && received < 150 * requests
        has_asked = is_unread || (requests > 0 && (replies == 0 || (heard < sent && !is_receipt)))
        waits = has_asked && heard > 2
        waiting += waits
        if (index(own, " " peer " ")) return
        if (is_unread || (has_asked && !is_closed)) {
            began[++n] = heard
            silence[n] = is_unread ? sent : heard
        } else if (is_web && is_stream && !is_sending && !is_closed) {
            began[++n] = sent
            silence[n] = sent
        }
        if (is_closed) return
        open++; here += is_here
        older += is_old; older_here += is_old && is_here
        inodes += get("ino"); moved += handled
        if (replies > 0) spoke = min(spoke, sent)
        if (!(is_session || is_stream || is_late || is_upload || get("bytes_acked") > 16384)) return
        answer = is_upload ? heard : sent
        served += answer <= 15 && !waits
        if (get("notsent") > 0) {
            draining++
            # The kernel wakes a writer when a third of the buffer is free.
            if (3 * get_memory("w") > 2 * get_memory("tb")) fed = min(fed, answer)
        } else {
            answered = min(answered, answer)
        }
    }
    BEGIN { spoke = answered = fed = 9999; is_web = protocol ~ /^http/ }
    /^[ \t]/ { line = line " " $0; next }
    { if (parse()) count(); line = $0 }
    END {
        if (parse()) count()
        for (i = 1; i <= n; i++) {
            wait = silence[i]
            if (2 * waiting <= open) wait = began[i] > answered + 1 ? 0 : min(wait, answered + 1)
            if (wait > waited) waited = wait
        }
        printf "open=%d queued=%d spoke=%d answered=%d served=%d waiting=%d waited=%d\n",
            open, queued, spoke, answered, served, waiting, waited
        printf "draining=%d fed=%d moved=%.0f\n", draining, fed, moved
        printf "here=%d older=%d older_here=%d inodes=%.0f ports=%s\n", here, older, older_here, inodes, ports
    }'
