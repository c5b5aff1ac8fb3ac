# shellcheck shell=sh
# Of each file and folder: kind, hard links, size, time, owner, group, mode, name. Links are always left to rsync.
export LC_ALL=C
state() { # FOLDER WHAT…
    (cd -- "$1" && shift && find . -path . -o -path './.baton-*' -prune -o "$@" \( \
        -type f -printf 'f %n %s %T@ %U %G %m %P\0' -o -type d -printf 'd 1 0 %T@ %U %G %m %P\0' -o \
        -type l -printf 'l 1 0 0 %U %G 777 %P\0' \)) | sort -z
}
