# shellcheck shell=sh
# shellcheck disable=SC2086,SC2046  # follows listeners.sh; lists are split
# Tells whether the present and former listeners on a port are the service. $3 is the resource's unit, if it has one,
# and $4 has the directories of the group's data, one on a line. The action $5 is "identify", which prints the port's
# status line with the verdict as a flag, or "stop" or "kill", which end the listeners with the verdict "own".
#
#   own     runs as root or as the service's user, and uses the data
#   other   runs as another user, or does not use the data
#   unsure  can't be inspected; printed without a flag
unit=$3 data=$4 action=$5
NOBODY=65534 FIRST_PERSON=1000

# Prints the processes $1, $2 … and their descendants.
list_tree() {
    grep -s '^PPid:' /proc/[0-9]*/status | awk -F '[/\t]' -v roots="$*" '
        function print_tree(list,    pids, count, i) {
            count = split(list, pids, " ")
            for (i = 1; i <= count; i++) {
                if (seen[pids[i]]++) continue
                print pids[i]
                print_tree(children[pids[i]])
            }
        }
        { children[$NF] = children[$NF] " " $3 }
        END { print_tree(roots) }'
}

# Sets $role for the user $uid: "service", "stranger", or "candidate" if the unit does not name its user.
find_role() {
    role=service
    case $uid in 0 | "$(id -u)") return ;; esac
    user=${unit:+$(systemctl show --value -p User -- "$unit")}
    case $user in
    '' | root) user=0 ;;
    *[!0-9]*) user=$(id -u -- "$user") ;;
    esac
    case ${user:-0}:$uid in
    "$uid:$uid") ;;
    0:"$NOBODY") role=stranger ;;
    0:*) role=candidate ;;
    *) role=stranger ;;
    esac
} 2>/dev/null

# Prints the containers of $runtime for which root listens on one of the $sockets.
list_publishers() {
    published=$("$runtime" ps --format '{{.ID}} {{.Ports}}') || return
    echo "$sockets" | while read -r owner _ address; do
        case $address in '*' | ::) address=0.0.0.0 ;; esac
        if [ "$owner" = 0 ]; then
            echo "$published" | grep -F " $address:$port->" | cut -d ' ' -f 1
        fi
    done
}

# Sets $runtime, $container and $mounts if the process $1 is in a container, or listens for one. Fails if unknown.
find_container() {
    cgroups=$(cat "/proc/$1/cgroup") mounts=''
    for runtime in docker podman; do
        command -v $runtime >/dev/null || continue
        if [ $runtime = docker ] && [ ! -e /run/docker.pid ]; then
            continue # A request would start dockerd.
        fi
        container=$(echo "$cgroups" | grep -oE '[0-9a-f]{64}' | head -n 1)
        if [ -z "$container" ] && [ "$uid" = 0 ]; then
            container=$(list_publishers) || return
            container=${container%%[!0-9a-f]*}
        fi
        [ -n "$container" ] || continue
        mounts=$($runtime inspect --format '{{range .Mounts}}{{println .Source}}{{end}}' "$container") && return
    done
    container=''
    case $cgroups in */docker* | */libpod*) return 1 ;; esac
} 2>/dev/null

# Adds the real paths to $data, because the kernel shows no symbolic links. Fails if the storage hangs.
resolve_data() {
    resolved=$(printf %s "$data" | tr '\n' '\0' | run_limited 1 xargs -0 readlink -m --) || return
    data=$(printf '%s\n' "$data" "$resolved" | sort -u)
} 2>/dev/null

# select_below DIRECTORIES: prints those paths from stdin that are in one of the directories, with their parents there.
select_below() {
    DIRECTORIES=$1 awk '
        BEGIN { count = split(ENVIRON["DIRECTORIES"], top, "\n") }
        /\/\.\.(\/|$)/ { next }
        {
            for (i = 1; i <= count; i++) {
                for (path = $0; top[i] != "" && index(path "/", top[i] "/") == 1; sub("/[^/]*$", "", path)) {
                    if (seen[path]++) break
                    print path
                }
            }
        }'
}

# Sets $used to the data that the process $1 uses, with its descendants and its container. Fails if that is incomplete.
find_used_data() {
    used='' is_complete=true
    [ -n "$data" ] || return
    readlink "/proc/$1/cwd" >/dev/null || return
    resolve_data || is_complete=false
    find_container "$1" || is_complete=false
    links=$(for pid in $tree; do printf '%s\n' "/proc/$pid/cwd" "/proc/$pid"/fd/*; done | xargs readlink)
    used=$(printf '%s\n' "$links" "$mounts" | select_below "$data")
    # A container that mounts a parent of the data may use the data under another path.
    $is_complete && [ -z "$(printf '%s\n' "$data" | select_below "$mounts")" ]
} 2>/dev/null

# Sets $verdict for the process $1 of $uid, and $tree to the processes with the same verdict. A candidate is the
# service's user if it owns data that it uses. If that can't be checked, a system account is "unsure", a person "other".
judge_process() {
    verdict=other container='' tree=$1
    if [ $role = stranger ]; then
        return 0
    fi
    doubt=unsure tree=$(list_tree "$1")
    if [ $role != service ] && [ "$uid" -ge $FIRST_PERSON ]; then
        doubt=other
    fi
    find_used_data "$1" || verdict=$doubt
    [ -n "$used" ] || return 0
    owners=$uid
    if [ $role = candidate ]; then
        owners=$(printf %s "$used" | tr '\n' '\0' | run_limited 1 xargs -0 stat -c %u --)
    fi
    if echo "$owners" | grep -qx "$uid"; then
        verdict=own
    elif [ -z "$owners" ]; then
        verdict=$doubt
    fi
} 2>/dev/null

# Prints "VERDICT STATE PID [RUNTIME CONTAINER]" for the listeners of $uid. PID is "none" if no process is visible.
judge_listeners() {
    # A stranger's process is needed only for its name. The search is limited, or many open files could cause a timeout.
    seconds=''
    if [ $role = stranger ]; then
        seconds=1
    fi
    holders=$(list_holders "$uid" $seconds) judged=''
    for holder in ${holders:-none}; do
        case "$judged " in *" $holder "*) continue ;; esac
        judge_process "$holder"
        echo "$verdict running $holder ${container:+$runtime $container}"
        if [ $role = stranger ]; then
            break
        fi
        judged=$judged$(printf ' %s' $tree)
        record_processes "$uid" $verdict "$holder"
    done
}

# Prints the same for the recorded processes that no longer listen. They may open the data only to save it.
judge_former_listeners() {
    list_recorded | while read -r uid former verdict; do
        if [ "$verdict" = unsure ]; then
            find_role
            if [ $role != stranger ] && list_holders "$uid" | grep -qx "$former"; then
                continue
            fi
            judge_process "$former"
            if [ $role = service ] && [ $verdict = other ]; then
                verdict=unsure
            fi
            record_processes "$uid" $verdict "$former"
        fi
        [ $verdict = other ] || echo "$verdict stopping $former"
    done
}

judge_all() {
    for uid in $(echo "$sockets" | cut -d ' ' -f 1 | sort -u); do
        find_role
        judge_listeners
    done
    judge_former_listeners
}

# Prints the status line for the most serious verdict. The process name is filtered, so that it can't forge a status.
print_verdict() {
    set -- $(for verdict in own unsure other; do echo "$findings" | grep "^$verdict "; done)
    if [ $# = 0 ]; then
        echo 'stopped: nobody listens'
        return
    fi
    flag=" $1" process='a process'
    name=$(tr -cd 'A-Za-z0-9 ._:/@+-' <"/proc/$3/comm") && process="pid $3 ($name)"
    echo "$2${flag% unsure}: $process"
} 2>/dev/null

# Ends the own listeners, and waits for them and their descendants. Fails after $BATON_SECONDS, if that is set.
end_own() {
    echo "$findings" | awk '$1 == "own" && NF == 5 && !seen[$5]++ { print $4, $5 }' | while read -r runtime container; do
        "$runtime" "$action" "$container" >/dev/null
    done
    pids=$(echo "$findings" | awk '$1 == "own" && !seen[$3]++ && NF == 3 { print $3 }')
    [ -n "$pids" ] || return 0
    # Without SIGSTOP, a child could notice the death of its parent, and shut down in order.
    [ "$action" = stop ] || kill -s STOP $(list_tree $pids)
    tree=$(list_tree $pids)
    record_processes 0 own $tree
    # As in systemd, all processes get the signal. PostgreSQL would otherwise wait for its idle clients.
    if [ "$action" = stop ]; then
        kill -s TERM $tree
    else
        kill -s KILL $tree
    fi
    polls=$((${BATON_SECONDS:-86400} * 20 + 20))
    for pid in $tree; do
        while read_start_time "$pid"; do
            polls=$((polls - 1))
            [ $polls -gt 0 ] || return
            sleep 0.05
        done
    done
} 2>/dev/null

read_sockets
findings=$(judge_all)
if [ "$action" = identify ]; then
    print_verdict
else
    end_own
fi
