# shellcheck shell=sh
# Defines list_files, which prints for each file and folder: type, hard links, size, time, owner, group, mode and name.
# Symbolic links have no size or time here, and are always passed to rsync.
export LC_ALL=C
list_files() { # FOLDER FILTER…
    (
        cd -- "$1" || exit
        shift
        find . -path . -o -path './.baton-*' -prune -o "$@" \( \
            -type f -printf 'f %n %s %T@ %U %G %m %P\0' -o \
            -type d -printf 'd 1 0 %T@ %U %G %m %P\0' -o \
            -type l -printf 'l 1 0 0 %U %G 777 %P\0' \)
    ) | sort -z
}
