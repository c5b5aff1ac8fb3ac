# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086  # follows common.sh and linux/share_users.sh; $as is a list
# Disarms the watcher, unless it has a newer grant than $3 or is stopping the resources. A trial grant is checked and
# removed from the directory $2.
if [ ${#3} = 16 ]; then
    find_fence_path "$2" || path=$2 as=''
    $as mkdir "$path/$3/alive/1" 2>/dev/null && echo renewed || echo revoked
    exec $as rm -rf -- "${path:?}/$3"
fi
if [ -d "$state" ]; then
    exec 9<"$state" && flock 9 || exit
    if ! read_grant; then
        rm -f "$state/stopping"
    elif [ "$held" -le "$3" ] && [ ! -e "$state/stopping" ]; then
        rm -f "$state/grant"
    fi
fi
print_report
