# shellcheck shell=sh
# shellcheck disable=SC2086,SC2016,SC2317  # follows linux/mounts.sh and linux/share_users.sh; $as is a list
# For remote.shell_with_timeout. Checks that a new file can be written in $1, by the login or else by the service's
# user. Prints the mount, so that a new one shows. With "yes" in $2, exits with 2 if $1 is not mounted. Otherwise exits
# with 28 if the share is full, with 30 if it can only be read, with 116 if its mount is stale, and with 127
# if the mount table can't be read.
report_error() { # ERROR
    case $1 in
    *Stale* | *[Nn]'ot connected'*)
        printf '%s\n' "$share has a stale mount: ${1##*: }" >&2
        exit 116
        ;;
    esac
    printf '%s\n' "$share: ${1##*: }" >&2
    case $1 in
    *'No space left'* | *[Qq]'uota exceeded'*) exit 28 ;;
    *'Read-only'* | *'Permission denied') ! stat -f -- "$share/." >/dev/null 2>&1 || exit 30 ;;
    esac
    exit 1
}

share=$1
is_mount_point "$1"
mounted=$?
[ $mounted != 2 ] || exit 127
if [ "$2" != no ] && [ $mounted != 0 ]; then
    error=$(stat -- "$1/." 2>&1 >/dev/null)
    case $error in '' | *'No such file'*) ;; *) report_error "$error" ;; esac
    echo "$1 is not mounted" >&2
    exit 2
fi
read -r name </proc/sys/kernel/random/uuid

# Fails only if another user may succeed. NFS reports an error when the file is closed, which a shell would ignore. So
# would the dd of uutils, which therefore has to flush the file on a file server.
# The name reaches no command line before the file exists, so nobody can put a link or a FIFO there first.
write_file() {
    file=$place/.baton-$name flush=''
    case $mount_type in nfs* | cifs | smb3) flush=conv=fsync ;; esac
    if [ -z "$as" ]; then
        error=$(
            exec 2>&1
            set -C
            exec dd if=/dev/zero bs=1 count=1 $flush status=none >"$file"
        )
    else
        error=$(run_in "$place" 'exec dd if=/dev/zero of="$1" bs=1 count=1 conv=excl $2 status=none' \
            ".baton-$name" "$flush" 2>&1)
    fi
    case $error in *'Permission denied' | *"can't cd"*) return 1 ;; esac
    removal=$($as rm -f -- "$file" 2>&1)
    case $removal in
    '' | *[Ii]'s a directory') ;; # The directory's owner has replaced the file.
    *) error=${error:-a file can not be removed} ;;
    esac
}

error=$(
    exec 2>/dev/null
    try_on_share "$1" write_file
    printf %s "$error"
)
[ -z "$error" ] || report_error "$error"
[ $mounted = 0 ] || exit 0
[ "$mount_root" = / ] || mount_source="${mount_source}[$mount_root]"
printf '%s\n' "mount $mount_id of $mount_source" >&2
