# shellcheck shell=sh
# shellcheck disable=SC2034  # follows permit/common.sh; shutdown.lua sets $group and $unit
# Enters the directory of the group's shutdown unit, and defines the functions that write Baton's files. They exit if
# /run can't be written. If /etc is read-only, /run takes its place until the next boot.
controls_systemd || exit 0
root=/etc
is_writable /etc/systemd/system || root=/run
umask 022
failed=false
stored=$root/baton-node/$group
(umask 077 && mkdir -p "/run/$unit/files" "/run/$unit/new.$$" "$stored")
cd "/run/$unit" || exit 1

is_same_file() { [ -e "$2" ] && cmp -s "$1" "$2" 2>/dev/null; }

# write_file PATH MODE TEXT: replaces the file if it differs. A power cut must not leave an empty file.
write_file() {
    if [ -e "$1" ] && [ "$(cat "$1")" = "$3" ]; then
        return 0
    fi
    if [ ! -d "${1%/*}" ]; then
        mkdir -p "${1%/*}" || return
    fi
    new=$(mktemp "${1%/*}/.baton-XXXXXX") || return
    if ! { printf '%s\n' "$3" >"$new" && chmod "$2" "$new" && sync -d "$new" && mv -f "$new" "$1" && sync -d "${1%/*}"; }; then
        rm -f "$new"
        return 1
    fi
}

# watch_file PATH NAME: makes status checks report the loss of the file.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
watch_file() {
    if ! [ "files/$2" -ef "$1" ]; then
        ln -sfn "$1" "files/$2" || exit 1
    fi
}

# stage_file NAME: keeps stdin for store_in_memory.
stage_file() {
    if ! cat >"new.$$/$1"; then
        rm -rf "new.$$"
        exit 1
    fi
}

# Moves the staged files into the current directory, which only root can enter.
store_in_memory() {
    mv -f "new.$$"/* . || exit 1
    rmdir "new.$$"
}

# copy_to_disk NAME…: like write_file, for several files in $stored.
copy_to_disk() {
    new=$stored/.baton-$$
    (
        umask 077
        mkdir -p "$new" && cp "$@" "$new" && sync -d "$new"/* && mv -f "$new"/* "$stored" && sync -d "$stored"
    ) || failed=true
    rm -rf "$new"
}

# store_on_disk NAME…: keeps and watches a copy of those files for the next boot. If that fails, it only sets $failed: a
# full disk must not keep a watcher from being armed.
# shellcheck disable=SC2086  # lists
store_on_disk() {
    changed='' copies=''
    for name; do
        copies="$copies $stored/$name"
        is_same_file "$name" "$stored/$name" || changed="$changed $name"
    done
    if [ -n "$changed" ]; then
        copy_to_disk $changed
    fi
    ln -sf $copies files/ || exit 1
}
