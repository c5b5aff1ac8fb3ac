# shellcheck shell=sh
# shellcheck disable=SC2086,SC2034  # follows common.sh and status.sh; $ids is a list
# Runs the action $1 for the container named $3, or for the Compose project in the directory $3. $2 is the runtime; if
# it is empty, Docker is preferred.
action=$1 runtime=$2 target=$3
ASK_EVERY=300 RETRY_EVERY=60 # seconds until Compose is asked again about other containers, after an answer or a failure
compose_seconds=20 # for one answer; a stop that fails on a busy server costs more than the wait

# ---- The containers of a Compose project
#
# Only Compose knows which they are, but it is slow, and fails when the project's files are broken or out of reach. So
# it is asked only about new containers, and its answers are noted until the next boot. A container stays the project's
# for life, even if the project is renamed.

# Without any of these, as in a bare mount point, Compose would take the project of a parent directory.
has_project_files() {
    [ -z "${COMPOSE_FILE:-}" ] || return 0
    for file in .env compose.y*ml *-compose.y*ml; do
        [ ! -e "$file" ] || return 0
    done
    return 1
}

# run_compose SECONDS ARGUMENT…: 0 seconds is no limit.
run_compose() (
    limit=${1#0}
    shift
    cd -P -- "$target" || exit
    set +f
    if ! has_project_files; then
        printf '%s\n' "$target has no Compose file" >&2
        exit 1
    fi
    if "$runtime" compose version >/dev/null 2>&1; then
        set -- "$runtime" compose "$@"
    else
        set -- "$runtime-compose" "$@"
    fi
    ${limit:+run_limited $limit} "$@"
)

# Sets $notes to a file in node.sh's private directory, or to nothing, and reads it: the uptime at which to ask
# again, the project's containers, those of other projects, and the project's last names.
# shellcheck disable=SC3067  # dash, bash and BusyBox have -O
read_notes() {
    expires=0 own='' others='' names='' notes=''
    for parent in /run /dev/shm; do
        [ -w $parent ] || continue
        parent=$parent/baton-node-$(id -u)
        [ -e "$parent" ] || mkdir -m 700 "$parent"
        if [ ! -h "$parent" ] && [ -O "$parent" ]; then
            notes=$(printf '%s\n' "$runtime $target" | cksum) && notes=$parent/compose-${notes%% *}
            break
        fi
    done
    IFS=: read -r expires own others names <"$notes"
} 2>/dev/null

write_notes() {
    [ -n "$notes" ] || return 0
    printf '%s\n' "$expires:$ids:$others:$names" >"$notes.$$" && mv -f "$notes.$$" "$notes"
} 2>/dev/null

# is_listed ID LIST: the list may have short IDs.
is_listed() {
    for listed in $2; do
        case $1 in "$listed"*) return 0 ;; esac
    done
    return 1
}

# Splits the containers in $labels into $ids and $rest. The project has those in $own, those made from a file in its
# directory, and all that share a project name with one of them.
split_containers() {
    own_names='' ids='' rest=''
    while read -r id _ name folder; do
        if is_listed "$id" "$own" || [ "$folder" = "$target" ] || [ "$folder" = "$resolved" ]; then
            own_names="$own_names $name"
        fi
    done <<END
$labels
END
    while read -r id _ name _; do
        case "$own_names " in
        *" $name "*) ids="$ids $id" ;;
        *) rest="$rest${id:+ $id}" ;;
        esac
    done <<END
$labels
END
    names=${own_names:-$names}
}

# Prints the project's containers, and then "exit CODE". Old versions of podman-compose lack -a.
list_project() {
    run_compose $compose_seconds ps -a -q
    code=$?
    if [ "$runtime" = podman ] && [ $code != 0 ] && [ $code != $TIMED_OUT ]; then
        run_compose $compose_seconds ps -q
        code=$?
    fi
    printf '\nexit %s\n' $code
} 2>&1

# Like list_project, but prints nothing once the status check's time is short. Compose then goes on in the background,
# and a later check takes its answer, if the same containers still exist.
list_project_briefly() {
    exec 2>/dev/null # Without exec, the background job would inherit the saved stream.
    reply=$(printf '%s\n' "$all" | cksum) && reply=$notes-${reply%% *}
    find "${notes%/*}" -name "${notes##*/}-*" -mmin +1 -exec rm -f {} +
    if [ ! -e "$reply" ]; then
        true >"$reply"
        (exec </dev/null >"$reply" 2>&1 && list_project) &
        last_second=$((${wait_until:-now + 3} - 2)) # The runtime is asked once more afterwards.
        while [ "$now" -le $last_second ] && ! grep -qx 'exit [0-9]*' "$reply"; do
            sleep 0.05
            IFS=. read -r now _ </proc/uptime
        done
    fi
    if grep -qx 'exit [0-9]*' "$reply"; then
        cat "$reply" && rm -f "$reply"
    fi
}

# Adds the containers that Compose lists to $own, or fails and sets $error. Sets $ask_again to the seconds until then.
ask_compose() {
    error="$target can't be read" ask_again=$RETRY_EVERY
    $is_readable || return
    if [ "$action" = status ] && [ -n "$notes" ]; then
        answer=$(list_project_briefly)
    else
        answer=$(list_project)
    fi
    case $answer in
    '')
        error='Compose has not answered yet' ask_again=0
        return 1
        ;;
    *'exit 0')
        own="$own $(printf '%s\n' "$answer" | grep -Ex '[0-9a-f]{12,64}')" ask_again=$ASK_EVERY
        return 0
        ;;
    esac
    error=$(printf '%s\n' "${answer%exit *}" | grep . | tail -n 1)
    error=${error:-Compose does not answer}
    return 1
}

# may_be_own NAME DIRECTORY: true if a container with these labels may be the project's, while Compose can't tell.
may_be_own() {
    case "$names " in *" $1 "*) return 0 ;; esac
    case $2 in "$target"/* | "$resolved"/*) return 0 ;; esac
    [ -z "$notes" ] || $is_anywhere
}

# True if .env names a first Compose file that may be outside the directory.
has_distant_file() {
    $is_readable && run_limited 1 grep -Eqs '^[^#]*COMPOSE_FILE *= *["'\'']?([/$~]|[^:]*[.][.])' "$target/.env"
}

# Sets $doubt if a container in $rest runs, and may be the project's. Sets $others to those that can't be.
find_doubt() {
    is_anywhere=false unrelated=''
    if [ -z "$names" ] && has_distant_file; then
        is_anywhere=true
    fi
    while read -r id status name folder; do
        is_listed "$id" "$rest" || continue
        if is_listed "$id" "$others" || ! may_be_own "$name" "$folder"; then
            unrelated="$unrelated $id"
            continue
        fi
        case $status in exited | stopped | created | configured | initialized) continue ;; esac
        doubt="Compose can't tell whether the project ${name#=} is that of $target: $error"
    done <<END
$labels
END
    others=$unrelated
}

# Sets $resolved and $is_readable. A share that hangs costs one second.
# shellcheck disable=SC2016  # for the inner shell
probe_directory() {
    is_readable=true
    resolved=$(run_limited 1 sh -c 'readlink -f -- "$1" && ls -- "$1/" >/dev/null' sh "$target") || is_readable=false
    resolved=${resolved:-$target}
} 2>/dev/null

# Decides about each container in $all, and notes the result. The = keeps an empty name a field.
classify_containers() {
    format='{{.ID}} {{.State.Status}} ={{index .Config.Labels "com.docker.compose.project"}}'
    labels=$("$runtime" inspect --format "$format {{index .Config.Labels \"$WORKING_DIR\"}}" $all 2>/dev/null) ||
        labels=''
    for id in $all; do
        case $labels in *"$id "*) continue ;; esac
        doubt="$runtime has not described its containers"
        return
    done
    own=$ids
    probe_directory
    split_containers
    if [ -z "$rest" ]; then
        others=''
    elif ask_compose; then
        split_containers
        others=$rest expires=$((now + ask_again))
    else
        find_doubt
        expires=$((now + ask_again))
    fi
    write_notes
}

# find_project afresh|noted
find_project() {
    all=$(list_ids "label=$WORKING_DIR") || return
    [ -n "$all" ] || return 0
    read_notes
    IFS=. read -r now _ </proc/uptime
    recent_others=''
    if [ "$1" != afresh ] && [ "$now" -lt "$expires" ]; then
        recent_others=$others
    fi
    has_new=false
    for id in $all; do
        if is_listed "$id" "$own"; then
            ids="$ids $id"
        elif ! is_listed "$id" "$recent_others"; then
            has_new=true
        fi
    done
    if $has_new; then
        classify_containers
    fi
}

# ---- The actions

# find_in_runtime afresh|noted
find_in_runtime() {
    is_runtime_up || return 0
    was_asked=true
    case $target in
    /*) find_project "$1" ;;
    *.*) ids=$(list_ids "name=^/?$(echo "$target" | sed 's/[.]/[.]/g')\$") ;;
    *) ids=$(list_ids "name=^/?$target\$") ;;
    esac || exit
}

# find_containers [afresh]: sets $ids and $was_asked, and $doubt to a reason if $ids may be incomplete.
find_containers() {
    ids='' doubt='' was_asked=false
    find_in_runtime "${1:-noted}"
    # Docker may have been installed after Podman has started the containers.
    if [ -z "$ids" ] && $may_be_podman && has_monitor podman; then
        runtime=podman
        find_in_runtime "${1:-noted}"
        [ -n "$ids" ] || runtime=docker
    fi
}

# Fails unless all containers were found.
check_doubt() {
    if [ -n "$doubt" ]; then
        printf '%s\n' "$doubt" >&2
        return 1
    fi
}

is_installed() { command -v "$1" >/dev/null; }

has_real_docker() { is_installed docker && [ ! -e /usr/lib/tmpfiles.d/podman-docker.conf ]; }

may_be_podman=false
if [ -z "$runtime" ]; then
    runtime=podman
    if has_real_docker || has_monitor docker; then
        runtime=docker
        if is_installed podman; then
            may_be_podman=true
        fi
    fi
fi
if ! is_installed "$runtime"; then
    if has_monitor "$runtime"; then
        echo "unknown: there is no command $runtime, but some containers still run"
    elif [ -n "$2" ]; then
        echo "stopped unready: $2 is not installed"
    else
        echo 'stopped unready: neither docker nor podman is installed'
    fi
    exit 0
fi
case $1:$target in
status:*) print_status ;;
start:*)
    if ! is_runtime_up; then
        systemctl start docker.service || exit
    fi
    case $target in
    /*)
        run_compose 0 up -d || exit
        compose_seconds=60
        find_containers afresh
        ;;
    *) "$runtime" start "$target" ;;
    esac >/dev/null
    ;;
stop:/*)
    # A project's containers are removed, so that `compose restart` on a standby starts nothing. `down` misses those of
    # an earlier name or profile, whose exit would count as a failure after the next start.
    find_containers afresh
    if [ -n "$ids" ]; then
        { run_compose 0 down --remove-orphans || run_compose 0 down; } >/dev/null 2>&1
        find_containers
    fi
    if [ -n "$ids" ]; then
        "$runtime" stop $ids >/dev/null || exit
        "$runtime" rm $ids >/dev/null 2>&1
    fi
    check_doubt
    ;;
stop:*)
    find_containers
    [ -z "$ids" ] || "$runtime" stop $ids >/dev/null
    ;;
kill:*)
    # `stop -t 0` would send SIGTERM first. It runs after the kill, to catch a container between two restarts.
    find_containers afresh
    for id in $ids; do
        "$runtime" kill "$id" >/dev/null 2>&1
    done
    find_containers
    if [ -n "$ids" ]; then
        "$runtime" stop -t 0 $ids >/dev/null || exit
    fi
    check_doubt
    ;;
restart:*)
    # status.sh takes this command for a job, for which Baton waits. A container of `compose run` is left alone.
    find_containers
    running=$(inspect_containers | awk '/^(False)?:running / { sub("^/", "", $5); print $5 }')
    "$runtime" restart $running >/dev/null && echo "restarted $ids"
    ;;
explain:*)
    find_containers
    for id in $ids; do
        "$runtime" logs --tail 2 "$id" 2>&1
    done
    ;;
autostart:/*)
    check_project "$target"
    if run_compose 10 config 2>/dev/null | grep -Eq "$RESTART_POLICY"; then
        report_restart_policy "a service of $target"
    fi
    find_containers && check_restart_policy "$ids"
    ;;
autostart:*) find_containers && check_restart_policy "$ids" ;;
esac
