# shellcheck shell=sh
# Follows processes.sh. Prints the first files that the services $1 have open for writing, and that stay on this server.
# The lines of $2 are the directories that move with the service, and those of $3 further paths to leave out. Exits
# with 3 if the services have no process, or this user can't see their files.

# Prints the paths on stdin, and where their links lead.
resolve_paths() { grep . | while IFS= read -r path; do printf '%s\n' "$path" && readlink -f "$path"; done; }

# Prints "DEVICE-NUMBER LINK" for each regular file that is open for writing. Standard output and error are logs.
list_open_files() {
    for pid in $(list_processes "$1"); do
        printf '%s\n' "/proc/$pid/fd"
    done | xargs -r sh -c 'find "$@" -lname "/*" -perm -u+w ! -name "[012]" -printf "%p %l\n"' sh |
        sort -u -k 2 | drop_known_paths | cut -d ' ' -f 1 | grep -Ex '/proc/[0-9]+/fd/[0-9]+' |
        xargs -r sh -c 'find -H "$@" -maxdepth 0 -type f -printf "%D %p\n"' sh
} 2>/dev/null

# Filters lines of "LINK PATH": drops logs, caches, runtime files, and what is in or below the lines of $SKIPPED.
drop_known_paths() {
    awk 'BEGIN { count = split(ENVIRON["SKIPPED"], skipped, "\n") }
        { path = substr($0, length($1) + 2) }
        path ~ /^\/(dev|proc|sys|run|var\/log)\// || path ~ / \(deleted\)$/ { next }
        path ~ /\/\.?(logs?|caches?|tmp|temp|run|pid|locks?)\// { next }
        path ~ /[\/._-](log|pid|lock|LOCK|lck|tmp)$/ || path ~ /(cache|prng)[^\/]*$/ { next }
        {
            for (i = 1; i <= count; i++) if (index(path "/", skipped[i] "/") == 1) next
            print
        }'
}

# Prints the device numbers of the storage that moves, so that a bind mount of it is recognised.
list_moving_devices() {
    printf '%s\n' "$1" | grep . | xargs -r -d '\n' stat -L -c %d | grep -vxF "$(stat -L -c %d / /var/lib)"
} 2>/dev/null

first=$(list_processes "$1" | head -n 1)
[ -r "/proc/${first:-none}/fd" ] || exit 3
SKIPPED=$(
    printf '%s\n' "$2" "$3" | resolve_paths
    findmnt -ln -o TARGET -t nfs,nfs4,cifs,smb3,ceph,fuse.glusterfs,gfs2,ocfs2
)
export SKIPPED
moving_devices=$(list_moving_devices "$2" | xargs)
list_open_files "$1" | while read -r device link; do
    is_in "$device" "$moving_devices" || readlink -z "$link" | tr '\0\n' '\n?'
done | head -n 200
