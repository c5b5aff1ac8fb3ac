# shellcheck shell=sh
# shellcheck disable=SC2086  # the script that follows sets $runtime to docker or podman; IDs are lists
# Functions that find containers, and check their restart policies.
WORKING_DIR=com.docker.compose.project.working_dir # a label: the directory of a project's first file

# True if the process $1 belongs to a user who controls the runtime: root, this login, or the group of Docker's socket.
# Root in a container does not count. Neither does a setuid program, because any user can choose its arguments.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
is_privileged() {
    [ ! -u "/proc/$1/exe" ] || return
    if [ -e "/proc/$1/ns/pid" ]; then
        [ "/proc/$1/ns/pid" -ef /proc/self/ns/pid ] || return
    fi
    socket_group=$(stat -c %g /run/docker.sock 2>/dev/null)
    grep -Eqs -e "^Uid:.(0|$(id -u))[^0-9]" -e "^Groups:.*[^0-9]${socket_group:-none} " "/proc/$1/status"
}

# True if the command line of a privileged process matches $1. Any character of the pattern matches between arguments.
has_process() {
    for match in $(set +f && grep -Eals "$1" /proc/[0-9]*/cmdline | cut -d / -f 3); do
        if is_privileged "$match"; then
            return 0
        fi
    done
    return 1
}

# False while dockerd is down. A request would start it through its socket, even in the middle of its upgrade. Only a
# request can tell if /proc hides the processes of other users.
is_runtime_up() {
    [ "$runtime" = docker ] && [ -r /proc/1/stat ] || return 0
    read -r pid 2>/dev/null </run/docker.pid
    [ -e "/proc/${pid:-none}" ] || has_process '^([[:graph:]]*/)?dockerd[^[:print:]]'
}

# has_monitor RUNTIME: true if the process that the runtime puts beside each running container exists.
has_monitor() {
    case $1 in
    docker) has_process '^[^ ]*containerd-shim[^ ]*-namespace.moby' ;;
    podman) has_process '^([[:graph:]]*/)?conmon[^[:print:]].*podman' ;;
    esac
}

# list_containers FORMAT [OPTION…]: also lists the stopped ones.
list_containers() {
    if is_runtime_up; then
        "$runtime" ps --all --format "$@"
    fi
}

# Prints the full IDs of the containers that match the filter $1. Only the heading tells an empty list from no answer.
# Old versions of Podman omit it from a custom format, whereas a user can change Docker's default format.
list_ids() {
    set -- --all --no-trunc --filter "$1"
    if [ "$runtime" = docker ]; then
        set -- --format 'table {{.ID}}' "$@"
    fi
    table=$("$runtime" ps "$@") || return
    if [ "${table#CONTAINER ID}" = "$table" ]; then
        echo "$runtime ps has printed no list" >&2
        return 1
    fi
    printf '%s\n' "$table" | awk 'length($1) == 64 && /^[0-9a-f]+( |$)/ { printf " %s", $1 }'
}

# Prints the ID of a running container that publishes the TCP port $1.
find_publisher() {
    list_containers '{{.ID}} {{.Ports}}' --filter status=running | grep -m 1 ":$1->" | cut -d ' ' -f 1
}

# report_autostart FINDING "CURE NAME…": see CURES in autostart.lua.
report_autostart() {
    printf '%s\n' "$@"
    exit 3
}

# on-failure counts too, because a power cut is a failure.
report_restart_policy() {
    report_autostart "$1 has a restart policy that starts it at boot" container
}

check_restart_policy() { # "ID…"
    [ -n "$1" ] || return 0
    # The policies always, unless-stopped and on-failure are matched by their first letter.
    name=$("$runtime" inspect --format '{{.Name}} {{.HostConfig.RestartPolicy.Name}}' $1 |
        sed -n 's,^/*\([^ ]*\) [auo].*,\1,p' | head -n 1)
    [ -z "$name" ] || report_restart_policy "the container $name"
}

RESTART_POLICY='^[^#]*(restart|condition): *[^ #]*(always|unless-stopped|on-failure|any)'

check_compose_files() {
    for file; do
        [ -f "$file" ] || continue
        if grep -Eqs "$RESTART_POLICY" "$file"; then
            report_restart_policy "a service in $file"
        fi
    done
}

# A standby has no containers, so the project's files are checked too.
check_project() { # DIRECTORY
    for base in compose compose.override docker-compose docker-compose.override; do
        check_compose_files "$1/$base.yml" "$1/$base.yaml"
    done
    resolved=$(run_limited 1 readlink -f -- "$1" 2>/dev/null)
    for path in "$1" "${resolved:-$1}"; do
        check_restart_policy "$(list_containers '{{.ID}}' --filter "label=$WORKING_DIR=$path")"
    done
}
