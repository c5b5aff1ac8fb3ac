# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034  # for awk and an inner shell; another script follows
# The only reader of this node's mount table (proc_pid_mountinfo(5)), for the probes, the checks and the wizard. Each
# function fails with 2 if it could not look, which never means "not mounted".
#
# These functions touch no path, so a file server can't block them, and they trigger no automount:
#
#   list_mounts [PID…]    prints each mount of this process, or of those processes, once. Tabs separate the fields, and
#                         "?" replaces a control character: ID DEVICE TYPE ROOT TARGET SOURCE OPTIONS.
#                         DEVICE is MAJOR:MINOR. ROOT is the directory of the file system that a bind mount shows.
#   list_mount_points [TYPE|DEVICE…]
#                         prints the TARGET of all mounts, or of those kinds, even if another mount hides it
#   find_mount PATH [PID] sets $mount_id … $mount_options for the mount that an absolute path without links is on, and
#                         $mount_rest to the part of the path below it, which is empty for a mount point. The order of
#                         the table says nothing about which mount is on top, so this follows the IDs of the parents.
#
# These follow links, and trigger an automount. They fail with 1 if the path is missing or stale. Without SECONDS, the
# caller needs a time limit of its own. With SECONDS, it needs limit.sh:
#
#   resolve_mount PATH [SECONDS]     like find_mount
#   is_mount_point PATH [SECONDS]    the same, but also fails with 1 if the path is not a mount point
#
# scan_mounts PIDS TEXT PROGRAM sets $mount_row to the output of an awk program, which gets the table and `wanted`.
NETWORK_FILE_SYSTEMS='nfs nfs4 cifs smb3 ceph fuse.glusterfs gfs2 ocfs2'

scan_mounts() {
    mount_row=$(MOUNT_PIDS=$1 MOUNT_WANTED=$2 LC_ALL=C awk '
    function decode(text, done, code) {
        for (done = ""; match(text, /\\[0-7][0-7][0-7]/); text = substr(text, RSTART + 4)) {
            code = substr(text, RSTART + 1, 1) * 64 + substr(text, RSTART + 2, 1) * 8 + substr(text, RSTART + 3, 1)
            done = done substr(text, 1, RSTART - 1) sprintf("%c", code)
        }
        return done text
    }
    function show(text) { text = decode(text); gsub(/[\001-\037\177]/, "?", text); return text }
    function format(id, field, last) {
        split(line[id], field, /[ ]/)
        split(substr(line[id], index(line[id], " - ") + 3), last, /[ ]/)
        type = show(last[1]); device = field[3]; target = show(field[5])
        return id "\t" device "\t" type "\t" show(field[4]) "\t" target "\t" show(last[2]) "\t" field[6] "," last[3]
    }
    BEGIN {
        wanted = ENVIRON["MOUNT_WANTED"]
        for (i = 1; i <= split(ENVIRON["MOUNT_PIDS"], pids); i++) {
            file = "/proc/" pids[i] "/mountinfo"
            while ((status = (getline <file)) > 0) {
                if (!($1 in line)) { ids[++count] = $1; line[$1] = $0; parent[$1] = $2; point[$1] = $5 }
            }
            close(file)
        }
        if (count == 0 || (i == 2 && status < 0)) exit 2
        '"$3"'
    }') && return
    echo "the mount table can't be read" >&2
    return 2
}

list_mounts() {
    scan_mounts "${*:-self}" '' 'for (i = 1; i <= count; i++) print format(ids[i])' || return
    printf '%s\n' "$mount_row"
}

list_mount_points() {
    scan_mounts self " $* " 'for (i = 1; i <= count; i++) {
        format(ids[i])
        if (wanted == "  " || index(wanted, " " type " ") || index(wanted, " " device " ")) print target
    }' || return
    [ -z "$mount_row" ] || printf '%s\n' "$mount_row"
}

find_mount() {
    scan_mounts "${2:-self}" "$1/" 'gsub(/\/+/, "/", wanted)
    for (id in point) {
        path = point[id] == "/" ? "/" : decode(point[id]) "/"
        if (index(wanted, path) == 1) size[id] = length(path)
    }
    do {
        top = child; child = ""
        for (id in size) {
            above = parent[id] in size && parent[id] != id ? parent[id] : ""
            if (above != top || (top != "" && size[id] == 1)) continue
            if (child == "" || size[id] < size[child]) child = id
        }
    } while (child != "")
    print format(top) "\t" substr(wanted, top == "" ? 1 : size[top] + 1)' || return
    mount_id='' mount_device='' mount_type='' mount_root='' mount_target='' mount_source='' mount_options=''
    for mount_field in id device type root target source options; do
        eval "mount_$mount_field=\${mount_row%%	*}"
        mount_row=${mount_row#*	}
    done
    mount_rest=${mount_row%/}
}

resolve_mount() {
    set -- "${1:-/dev/null/none}" "${2-}" 'exec 2>/dev/null
    cd -P -- "$1" && pwd -P && exit
    [ -e "$1" ] && exec readlink -f -- "$1"'
    if [ -n "$2" ]; then
        mount_row=$(run_limited "$2" sh -c "$3" sh "$1")
    else
        mount_row=$(eval "$3")
    fi
    case $? in
    0) find_mount "$mount_row" ;;
    1) return 1 ;;
    *) return 2 ;;
    esac
}

is_mount_point() { resolve_mount "$@" && [ -z "$mount_rest" ]; }
