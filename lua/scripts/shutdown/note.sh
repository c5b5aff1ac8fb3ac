# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086,SC2016  # follows linux/share_users.sh; $as is a list
# Writes or reads ($1) the note $2 on the share. It has the ID of the boot that a node has ended with all resources
# stopped, for a controller that was down at that time.
if [ "$1" = read ]; then
    find_fence_path "$2" && exec $as head -c 36 -- "$path"
else
    find_fence_path "$2" create && exec $as sh -ec 'umask 022; rm -f -- "$0"
        dd if=/proc/sys/kernel/random/boot_id of="$0" conv=excl,fsync status=none' "$path"
fi
