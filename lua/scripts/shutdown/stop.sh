# shellcheck shell=sh
# Follows stop_list/run.sh; stop_list.lua defines $timeout_N.
# Runs the stop list at a shutdown. It halts at a resource that is not proven stopped, so that a disk is never unmounted
# under a running process. Exits with 0 only if all resources are stopped and the share is synced.

read_clock() { IFS=. read -r now _ </proc/uptime; }

# stop_within VERB NUMBER SECONDS: repeats that command until the resource is stopped, or the timeout expires.
stop_within() {
    read_clock
    end=$((now + $3))
    export BATON_SECONDS="$3" # as node.sh does
    until try_stop "$1" "$2"; do
        read_clock
        [ "$now" -le $end ] || return 1
        sleep 0.2
    done
}

# True if this is a standby on which resource number $1 does not run. Its stop command could reach the owner's data.
is_idle() {
    [ -n "${BATON_STANDBY:-}" ] || return
    is_stopped "$1"
    case $last in
    'stopped: unchecked') return 1 ;;
    stopped* | 'failed unstarted'*) return 0 ;;
    *) return 1 ;;
    esac
}

name='' timeout=0
for number in $resources; do
    if is_idle "$number"; then
        continue
    fi
    eval "name=\$name_$number timeout=\$timeout_$number"
    if ! stop_within stop "$number" "$timeout" && ! stop_within kill "$number" 10; then
        echo "$name: $last" >&2
        exit 1
    fi
done
if [ -z "${BATON_STANDBY:-}" ]; then
    end_listeners stop || end_listeners kill
fi
sync_share
