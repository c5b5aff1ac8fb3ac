# shellcheck shell=sh
# shellcheck disable=SC2086  # follows common.sh and status.sh; $ids is a list
# Runs the action $1 for the container named $3, or for the Compose project in the directory $3. $2 is the runtime; if
# it is empty, Docker is preferred.
runtime=$2 target=$3
if [ -z "$runtime" ]; then
    runtime=podman
    if command -v docker >/dev/null && [ ! -e /usr/lib/tmpfiles.d/podman-docker.conf ]; then
        runtime=docker
    fi
fi

find_containers() {
    case $target in
    /*) ids=$(list_project "$target") ;;
    *.*) ids=$(list_containers '{{.ID}}' --filter "name=^/?$(echo "$target" | sed 's/[.]/[.]/g')\$") ;;
    *) ids=$(list_containers '{{.ID}}' --filter "name=^/?$target\$") ;;
    esac || exit
}

run_compose() (
    cd -P -- "$target" || exit
    "$runtime" compose version >/dev/null 2>&1 || exec "$runtime-compose" "$@"
    exec "$runtime" compose "$@"
)

if ! command -v "$runtime" >/dev/null; then
    if [ -n "$2" ]; then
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
    /*) run_compose up -d ;;
    *) "$runtime" start "$target" ;;
    esac >/dev/null
    ;;
stop:*)
    # A project's containers are removed, so that `compose restart` on a standby starts nothing.
    find_containers
    case ${ids:+$target} in
    /*)
        { run_compose down --remove-orphans || run_compose down; } >/dev/null 2>&1
        find_containers
        ;;
    esac
    [ -z "$ids" ] || "$runtime" stop $ids >/dev/null
    ;;
kill:*)
    # `stop -t 0` would send SIGTERM first. It runs after the kill, to catch a container between two restarts.
    find_containers
    for id in $ids; do
        "$runtime" kill "$id" >/dev/null 2>&1
    done
    find_containers
    [ -z "$ids" ] || "$runtime" stop -t 0 $ids >/dev/null
    ;;
explain:*)
    find_containers
    for id in $ids; do
        "$runtime" logs --tail 2 "$id" 2>&1
    done
    ;;
autostart:/*) check_project "$target" ;;
autostart:*) find_containers && check_restart_policy "$ids" ;;
esac
