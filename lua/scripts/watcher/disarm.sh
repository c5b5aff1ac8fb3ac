# shellcheck shell=sh
# shellcheck disable=SC2016  # follows common.sh and linux/share_users.sh
# Disarms the watcher, unless it has a newer grant than $3 or is stopping the resources. A trial grant is checked and
# removed from the directory $2.
if [ ${#3} = 16 ]; then
    find_fence_path "$2" || fail "$2 has disappeared"
    run_in "$path" '
        if mkdir "$1/alive/1" 2>/dev/null; then
            echo renewed
        else
            echo revoked
        fi
        exec rm -rf -- "$1"' "$3"
    exit
fi
if [ -d "$state" ]; then
    lock_state || exit
    if ! read_grant; then
        rm -f "$state/stopping"
    elif [ "$held" -le "$3" ] && [ ! -e "$state/stopping" ]; then
        rm -f "$state/grant"
    fi
fi
print_report
