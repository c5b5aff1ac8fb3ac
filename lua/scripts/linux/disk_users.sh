# shellcheck shell=sh
# Follows mounts.sh.
# Functions that find the units behind open files. They read only links and lists in /proc, and never the files.

# Reads paths in /proc/PID, and prints "UNIT PATH" for each. Only the first unit in a control group counts: users and
# containers name those below it.
prefix_units() {
    root_group=$(sed -n 's,/init\.scope$,,p' /proc/1/cgroup | tail -n 1) # begins with the hierarchy that systemd uses
    { grep -sHF "${root_group:-no systemd}/" /proc/[0-9]*/cgroup; cat; } | awk -F/ -v root_length=${#root_group} '
        $4 ~ /^cgroup:/ {
            unit = substr($0, index($0, ":") + root_length + 1)
            sub(/^(\/[^\/]*\.slice)*\//, "", unit)
            sub(/[\/ ].*/, "", unit)
            units[$3] = unit
            next
        }
        { print (units[$3] == "" ? "unmanaged" : units[$3]), $0 }'
}

# Prints "UNIT /proc/PID" for each process with a file or its working directory below one of the mount points on stdin.
list_disk_users() {
    while IFS= read -r path; do
        [ -n "$path" ] || continue
        find_mount "$path" || continue
        if [ -n "$mount_rest" ]; then # It may be a link. is_mount_point would trigger an automount of the disk.
            path=$(run_limited 2 readlink -f -- "${path%/}") || continue
            find_mount "$path" || continue
            [ -z "$mount_rest" ] || continue
        fi
        path=$mount_target
        pattern=$(printf '%s\n' "$path" | sed 's/[][*?\]/\\&/g')
        find /proc/[0-9]*/fd /proc/[0-9]*/cwd \( -lname "$pattern" -o -lname "$pattern/*" \)
        run_limited 2 grep -lF " $path/" /proc/[0-9]*/maps # A process that hangs in a page fault blocks this.
    done 2>/dev/null | cut -d / -f 1-3 | sort -nu -t / -k 3 | prefix_units
}
