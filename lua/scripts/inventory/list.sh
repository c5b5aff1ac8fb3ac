# shellcheck shell=sh
# shellcheck disable=SC2016  # for awk and for an inner shell
# list_files prints the files to compare, without reading any. A line has these fields, with tabs between:
#
#   KIND     f for a regular file; d for another entry, such as a directory, that the caller has named
#   RIGHTS   owner, group and mode; or "-" if they need not be equal
#   SIZE
#   STAMP    changes when the file does
#   PATH     with \1 for a newline
#
# The lines of $NAMED and of stdin are paths, which include all below them. On stdin, "DIR/" stands for the files
# directly in DIR, and "DIR/**" for all below it. Left out is what matches $SKIPPED, what matches $HARMLESS unless it is
# named, backups, and what leads to the disks in the lines of $DISKS.
cd /
TAB=$(printf '\t')
GET_PATH='function get_path() { return substr($0, index($0, "\t/") + 1) }'

put() { [ -z "$1" ] || printf '%s\n' "$1"; }
for_paths() { tr '\n\1' '\0\n' | xargs -0 -r "$@"; }
to_lines() { tr '\0\n' '\n\1'; }

# find_paths OPTION EXPRESSION: runs `find` for the paths on stdin. A missing file is no error.
find_paths() {
    { for_paths sh -c "find $1 \"\$@\" $2" sh 2>&1 >&4 |
        grep -Ev ': (No such file or directory|Not a directory|Too many levels of symbolic links)$' >&2; } 4>&1 | to_lines
}

# Filters paths: drops those that lead to a disk of the group, which only the active node has.
drop_disk_paths() (
    [ -n "$DISKS" ] || exec cat
    paths=$(cat)
    { put "$paths" | for_paths realpath -mz | to_lines; echo; put "$paths"; } |
        awk 'BEGIN { count = split(ENVIRON["DISKS"], disks, "\n") }
            !targets && $0 == "" { targets = NR; next }
            !targets { for (i = 1; i <= count; i++) if (index($0, disks[i] "/") == 1) is_on_disk[NR] = 1; next }
            !is_on_disk[NR - targets]'
)

# walk_paths OPTIONS: prints the depth and the fields for the paths on stdin. A link counts if it leads to a file.
walk_paths() {
    file='-type f \( -perm -004 -printf "%d\tf\t-\t" -o -printf "%d\tf\t%u %g %m\t" \) -printf "%s\t%D:%i:%C@\t%p\0"'
    found=$(drop_disk_paths | find_paths -H "$1"' -regextype posix-extended -regex "$SKIPPED" -prune -o '"$file"' \
        -o -type l -printf "%p\0" -o -printf "%d\td\t-\t0\t-\t%p\0"')
    put "$found" | grep -av ^/
    put "$found" | grep -a ^/ | drop_disk_paths | find_paths -H "-maxdepth 0 $file" | sed 's/^0/1/'
}

# list_class named|read|summary OPTIONS: the service has read a file on the active node, so it can read one with the
# same rights on the standby. Nothing is known about the other files of a directory that it has only listed.
list_class() {
    walk_paths "$2" | awk -F '\t' -v class="$1" "$GET_PATH"'
        BEGIN { harmless = ENVIRON["HARMLESS"] }
        $1 > 0 && $2 == "d" { next }
        { path = get_path() }
        $1 > 0 && path ~ /(~|#|\.(sw[m-p]|dpkg-[a-z]+|ucf-[a-z]+|rpmnew|rpmsave)|\/core(\.[0-9]+)?)$/ { next }
        $1 > 0 && path ~ /[^\/][._-](bak|backup|copy|old|orig|save)[-._0-9]*$|\.(conf|cnf|cf|ini)[._-][0-9][-._0-9]*$/ { next }
        class != "named" && path ~ harmless { next }
        {
            is_read = class == "summary" || (class == "read" && $1 == 0)
            print $2 "\t" (is_read ? $3 : "-") "\t" $4 "\t" $5 "\t" path "\t" ($1 > 0 && class != "summary")
        }'
}

list_files() {
    reads=$(grep -avxF -e "$NAMED")
    {
        put "$NAMED" | list_class named ''
        put "$reads" | grep -aEv '/(\*\*)?$' | list_class read ''
        put "$reads" | sed -n 's,\(.\)/$,\1,p; t; /^\/$/p' | list_class summary '-maxdepth 1'
        put "$reads" | sed -n 's,\(.\)/\*\*$,\1,p; t; s,^/\*\*$,/,p' | list_class summary ''
    } | sort -t "$TAB" -k 5 | drop_built_tables
}

# Filters sorted files, and removes their last field. If that is 1, the file may be a table that postmap has built.
drop_built_tables() {
    awk -F '\t' '{ may_be_built = $NF; $0 = substr($0, 1, length($0) - 2); path = get_path() }
        may_be_built && path ~ /\.db$/ && (substr(path, 1, length(path) - 3) in is_listed) { next }
        $1 == "f" { is_listed[path] }
        { print }'"
        $GET_PATH"
}
