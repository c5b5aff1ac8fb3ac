# shellcheck shell=sh
# stop_list.lua defines $resources, $disks, $others, $proofs, $ports and their functions.
# Runs the stage $1 of the stop list for the watcher. Exits with 0 only if the result is proven. The
# caller enforces the deadlines, so the loops here have no timeout.

# True if the last status line of resource number $1 is "stopped". Sets $last to that line.
is_stopped() {
    last='its status command has failed'
    output=$("status_$1") || return 1
    IFS='
'
    for line in $output; do
        case ${line%%[ :]*} in stopped | starting | running | stopping | failed | unknown) last=$line ;; esac
    done
    unset IFS
    [ "${last%%[ :]*}" = stopped ]
}

# try_stop VERB NUMBER: runs the resource's stop or kill command, and succeeds if the resource is then stopped. After a
# failed command, the status counts as proof only for the resources in $proofs.
try_stop() {
    "$1_$2"
    code=$?
    is_stopped "$2" || return 1
    last="its $1 command has failed"
    if [ $code = 0 ]; then
        return 0
    fi
    case " $proofs " in
    *" $2 "*) return 0 ;;
    *) return 1 ;;
    esac
}

# repeat_stop VERB NUMBER: repeats the resource's stop or kill command until the resource is stopped.
repeat_stop() {
    name='' reported=''
    eval "name=\$name_$2"
    until try_stop "$1" "$2"; do
        [ "$reported" = "$name: $last" ] || printf '%s\n' "$name: $last" >&2
        reported="$name: $last"
        sleep 0.05
    done
}

# end_listeners stop|kill: ends the service if it runs outside its resources.
end_listeners() {
    for port in $ports; do
        "$port" "$1" || return
    done
}

# Fails if a process that may be the service still listens on a port of the resources, or did so.
check_ports() {
    for port in $ports; do
        case $("$port" identify) in
        stopped* | 'running other:'*) ;;
        running* | stopping*)
            echo 'a process outside the resources has or had their port, and still runs' >&2
            exit 1
            ;;
        *)
            echo "the listeners on a port can't be listed" >&2
            exit 1
            ;;
        esac
    done
}

set -f
export BATON_STOP_LIST=yes # for systemd/stop_job.sh
case $1 in
stop)
    for number in $resources; do
        "stop_$number" || exit
        until is_stopped "$number"; do
            sleep 0.05
        done
    done
    end_listeners stop
    check_ports
    ;;
kill)
    # Kill in parallel, so that a hanging resource does not delay the others.
    pids=
    for number in $others; do
        repeat_stop kill "$number" &
        pids="$pids $!"
    done
    for pid in $pids; do
        wait "$pid" || exit
    done
    end_listeners kill
    check_ports
    # A disk is never unmounted under a running process.
    for number in $disks; do
        repeat_stop stop "$number"
    done
    ;;
sync) sync_share ;;
ports) check_ports ;;
esac
code=$?
[ $# = 0 ] || exit $code # Without a stage, shutdown/stop.sh follows.
