# shellcheck shell=sh
# Follows processes.sh, linux/mounts.sh, linux/cut_paths.sh, linux/temporary_paths.sh and bind_zones.sh.
# Prints the first files of the services $1 that stay on this server:
#
#   hidden              first, if one of them lies below a mount point
#   configured PATH     a dynamic zone, or a queue. Only with $5 is there a mail server
#   open NUMBER PATH    a file that is open for writing, and not temporary. NUMBER is a checksum of its whole path
#
# The lines of $2 are the directories that move with the service, and those of $3 further paths to leave out, as are
# those that match the expression $4. Exits with 3 if the services have no process, or this user can't see their files.

# Prints the paths on stdin, and where their links lead.
resolve_paths() { grep . | while IFS= read -r path; do printf '%s\n' "$path" && readlink -f "$path"; done; }

# Prints "LINK PATH" for each file that $pids have open for writing, with its link in /proc. Stdout and stderr are logs.
# find reads a link's mode and its path one after the other, and a descriptor may be reused between. So it looks twice.
list_open_files() {
    for pid in $(printf '%s\n' "$pids" | sort -u); do
        printf '%s\n' "/proc/$pid/fd"
    done | xargs -r sh -c 'find "$@" "$@" -lname "/*" -perm -u+w ! -name "[012]" -printf "%p %l\0"' sh |
        tr '\0\n' '\n?' | grep -v ' (deleted)$' | sort | uniq -d | sort -u -k 2
} 2>/dev/null

# Prints "LINK:MOUNT_ID PATH/" for each working directory of $pids in /var/spool. A mail server such as Exim works in its
# queue, and has no file open while mail waits there.
list_queues() {
    for pid in $pids; do
        printf '%s\n' "/proc/$pid/cwd"
    done | xargs -r sh -c 'find "$@" -maxdepth 0 -lname "/var/spool/?*" ! -lname "/var/spool/cron*" \
        ! -lname /var/spool/at -printf "%h %l\0"' sh 2>/dev/null |
        tr '\0\n' '\n?' | grep -v ' (deleted)$' | sort -u -k 2 | while read -r process queue; do
        # A process in a chroot may see no mount.
        if find_mount "$queue" "${process#/proc/}" 2>/dev/null || find_mount "$queue"; then
            printf '%s\n' "$process/cwd:$mount_id $queue/"
        fi
    done
}

# Filters lines of "LINK PATH": replaces the path in the process's mount namespace by ours. Drops what is harmless, in
# memory, on a file server, or in or below the lines of $ACCEPTED or $MOVING. A file that was opened before its directory
# became a mount point has a path in $MOVING too, but stays on this server. Its line is printed unchanged, after "hidden ".
drop_known_paths() {
    files=$(cat)
    [ -n "$files" ] || return 0
    {
        printf '%s\n' "$our_mounts" | sed 's/^/ours\t/'
        # shellcheck disable=SC2046  # a list
        list_mounts self $(printf '%s\n' "$files" | cut -d / -f 3 | sort -u) | sed 's/^/any\t/'
        printf '%s\n' "$files"
    } | awk 'function strip(path) { return path == "/" ? "" : path }
        function is_below(path, directory) { return index(path "/", directory "/") == 1 }
        function is_listed(path, list, i) {
            for (i in list) if (is_below(path, list[i])) return 1
            return 0
        }
        function is_hidden(path, id, top) {
            for (top in is_ours) {
                if (length(point[top]) > length(point[id]) && is_below(path, point[top])) return 1
            }
            return 0
        }
        function is_known(path, id) {
            if (is_listed(path, accepted) || path ~ ENVIRON["HARMLESS"]) return 1
            return is_listed(path, moving) && !is_hidden(path, id)
        }
        function read_mount_id(file, line, id) {
            if (sub(/.*:/, "", file)) return file
            sub("/fd/", "/fdinfo/", file)
            while ((getline line <file) > 0) if (sub(/^mnt_id:[ \t]*/, "", line)) id = line
            close(file)
            return id
        }
        BEGIN { split(ENVIRON["ACCEPTED"], accepted, "\n"); split(ENVIRON["MOVING"], moving, "\n") }
        !/^\// {
            split($0, field, "\t")
            id = field[2]; device[id] = field[3]; type[id] = field[4]; root[id] = strip(field[5]); point[id] = strip(field[6])
            if ($1 == "ours") is_ours[id] = 1
            if ($1 == "ours" && point[id] == "") root_device = device[id]
            next
        }
        {
            view = path = substr($0, length($1) + 2)
            id = mount = read_mount_id($1)
            if (type[id] ~ /^(nfs4?|cifs|smb3|ceph|fuse.glusterfs|gfs2|ocfs2|ramfs|hugetlbfs)$/) next
            if (type[id] == "tmpfs" && device[id] != root_device) next
            is_in_root = point[id] == ""
            if (view ~ ENVIRON["HARMLESS"] && (is_in_root || view ~ /^\/var\/(log|cache)\//)) next
            inner = root[id] substr(view, length(point[id]) + 1)
            for (ours in is_ours) {
                if (device[ours] != device[id] || !is_below(view, point[id]) || !is_below(inner, root[ours])) continue
                alias = point[ours] substr(inner, length(root[ours]) + 1)
                if (is_known(alias, ours)) next
                if (!(id in is_ours)) { path = alias; mount = ours }
            }
            if (is_known(path, mount)) next
            if (is_listed(path, moving)) print "hidden", $0
            else print $1, path
        }'
}

select_hidden() { sed -n 's/^hidden //p'; }

# Filters lines of "LINK PATH": adds the mount's ID to each link that still leads to that file, if it has data. A service
# reuses its descriptors, so the path and the ID must both come from a descriptor of ours.
pin_files() {
    while IFS= read -r line; do
        link=${line%% *}
        case $link in */cwd:*) printf '%s\n' "$line" && continue ;; esac
        if [ -f "$link" ] && [ -s "$link" ]; then
            {
                id=$(sed -n 's/^mnt_id:[[:space:]]*//p' /proc/self/fdinfo/3)
                path=$(find /proc/self/fd/3 -maxdepth 0 -printf %l | tr '\n' '?')
                [ "$link $path" != "$line" ] || printf '%s\n' "$link:$id $path"
            } 3<"$link"
        fi 2>/dev/null
    done
}

# is_on_share LINK PATH: after a lazy unmount, an open file's path lacks the mount point. The share has that file again
# once it is mounted.
is_on_share() {
    while IFS= read -r directory; do
        # shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
        if [ -n "$directory" ] && [ "$1" -ef "$directory$2" ]; then
            return 0
        fi
    done <<END
$MOVING
END
    return 1
}

# Filters lines of "LINK PATH": prints the paths of the regular files that hold more than a PID.
list_data_files() {
    while IFS= read -r line; do
        link=${line%% *}
        if [ ! -f "$link" ] || [ ! -s "$link" ] || is_on_share "$link" "${line#* }"; then
            continue
        fi
        case $line in *[./]pid) [ -n "$(find -H "$link" -size +11c)" ] || continue ;; esac
        printf '%s\n' "${line#* }"
    done
}

find / -maxdepth 0 -printf '' || exit 1 # Any other find than GNU's would list no file below, and hide its error.
pids=$(list_processes "$1") || exit 1
first=${pids%%[!0-9]*}
[ -r "/proc/${first:-none}/fd" ] || exit 3
our_mounts=$(list_mounts) || exit 1
# shellcheck disable=SC2086  # a list
MOVING=$(
    printf '%s\n' "$2" | resolve_paths
    list_mount_points $NETWORK_FILE_SYSTEMS
)
ACCEPTED=$(printf '%s\n' "$3" | resolve_paths)
export MOVING ACCEPTED HARMLESS="$4"
zones=$(for pid in $(list_name_servers); do list_zones "$pid" || exit; done) || exit 1
found=$(
    {
        list_open_files
        [ -z "${5:-}" ] || list_queues
    } | drop_known_paths
    # A zone is data even in /var/cache, where Debian puts a file that is named without a directory.
    printf '%s\n' "$zones" | HARMLESS='^$' drop_known_paths
)
if [ -n "$(printf '%s\n' "$found" | select_hidden | head -n 100 | pin_files | drop_known_paths | select_hidden)" ]; then
    echo hidden
fi
printf '%s\n' "$found" | sed -n 's,^/[^ ]*/cwd:[^ ]* ,,p' | head -n 100 | cut_paths directory | uniq | sed 's/^/configured /'
files=$(printf '%s\n' "$found" | grep '^/[^ ]*/fd/' | list_data_files)
[ -n "$files" ] || exit 0
temporary=$(printf '%s\n' "$files" | select_temporary "$(list_members "$1")")
files=$(printf '%s\n' "$temporary" '-' "$files" |
    awk '$0 == "-" { has_all = 1; next } !has_all { is_temporary[$0] } !($0 in is_temporary) && ++count <= 100')
[ -n "$files" ] || exit 0
{
    printf '%s\n' "$files" | while IFS= read -r file; do printf %s "$file" | cksum; done
    printf '%s\n' "$files" | cut_paths directory
} | awk '!/^\// { sum[NR] = $1; next } { print "open", sum[++count], $0 }'
