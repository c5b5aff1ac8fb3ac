# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086,SC2016,SC2317  # follows linux/share_users.sh; $as is a list
# For remote.shell_with_timeout. Checks that a new file can be written in $1, by the login or else by the service's
# user. Exits with 28 if the share is full. With "yes" in $2, exits with 2 if $1 is not mounted.
[ "$2" = no ] || mountpoint -q -- "$1" >/dev/null 2>&1 || { echo "$1 is not mounted" >&2; exit 2; }
read -r name </proc/sys/kernel/random/uuid

# Fails only if another user may succeed. NFS reports an error when the file is closed, which a shell would ignore.
write_file() {
    error=$(echo | $as dd of="$place/.baton-$name" status=none 2>&1)
    case $error in *'Permission denied') return 1 ;; esac
    $as rm -f -- "$place/.baton-$name" >/dev/null || error=${error:-a file can not be removed}
}

error=$(exec 2>/dev/null; try_on_share "$1" write_file; printf %s "$error")
[ -n "$error" ] || exit 0
echo "$1: ${error##*: }" >&2
case $error in *'No space left'* | *uota\ exceeded*) exit 28 ;; esac
exit 1
