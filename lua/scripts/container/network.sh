# shellcheck shell=sh
# shellcheck disable=SC2016,SC2086  # a Go template; IDs are lists
# Precedes probe/sessions.sh, and has its arguments. If a container publishes the port $1, on all addresses or on one of
# $2 and $4, its clients are in the container's network: makes ss look there, and makes $1 the port inside.
# Prints container=PID then, and blind=1 if a runtime does not answer. Follows container/common.sh.
BINDINGS='{{$pid := .State.Pid}}{{range $port, $all := .NetworkSettings.Ports}}{{range $all}}'
BINDINGS=$BINDINGS'{{println $pid $port (json .)}}{{end}}{{end}}'

list_bindings() {
    ids=$(run_limited 1.5 "$runtime" ps --quiet) || return
    [ -z "$ids" ] || run_limited 1.5 "$runtime" inspect --format "$BINDINGS" $ids
} 2>/dev/null

# find_inner_port PORT ADDRESSES: reads the bindings, and prints "PID PORT" of the container.
find_inner_port() {
    sed -n 's|^\([0-9]*\) \([0-9]*\)/tcp {"HostIp":"\(.*\)","HostPort":"'"$1"'"}$|\1 \2 \3|p' |
        awk -v own=" 0.0.0.0 :: $2 " '$1 > 1 && ($3 == "" || index(own, " " $3 " ")) { print $1, $2; exit }'
}

for runtime in docker podman; do
    has_monitor $runtime || continue
    bindings=''
    { is_runtime_up && bindings=$(list_bindings); } || echo blind=1
    inner=$(printf '%s\n' "$bindings" | find_inner_port "$1" "$2 $4")
    if [ -n "$inner" ]; then
        ss() { nsenter --target "${inner% *}" --net ss "$@"; }
        set -- "${inner#* }" "$2" "$3" "$4" "${5:-}"
        echo "container=${inner% *}"
        break
    fi
done
