# shellcheck shell=sh
# shellcheck disable=SC2154,SC2034  # follows permit/common.sh; shutdown.lua sets $group and $unit
# Enters the directory of the group's shutdown unit, and defines the functions that write Baton's files. They exit on an
# error. If /etc is read-only, /run takes its place until the next boot.
controls_systemd || exit 0
root=/etc
[ -w /etc/systemd/system ] || root=/run
umask 022
failed=false
stored=$root/baton-node/$group
if [ ! -d "/run/$unit/files" ] || [ ! -d "$stored" ]; then
    (umask 077 && mkdir -p "/run/$unit/files" "$stored")
fi
cd "/run/$unit" || exit 1

# write_file PATH MODE: replaces the file by stdin. A power cut must not leave an empty file.
write_file() {
    if [ ! -d "${1%/*}" ]; then
        mkdir -p "${1%/*}" || exit 1
    fi
    new=$(mktemp "${1%/*}/.baton-XXXXXX") || exit 1
    if ! { cat >"$new" && chmod "$2" "$new" && sync "$new" && mv -f "$new" "$1" && sync "${1%/*}"; }; then
        rm -f "$new"
        exit 1
    fi
}

# copy_file SOURCE PATH MODE
copy_file() {
    if [ ! -e "$2" ] || ! cmp -s "$1" "$2" 2>/dev/null; then
        write_file "$2" "$3" <"$1"
    fi
}

# watch_file PATH NAME: makes status checks report the loss of the file.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
watch_file() {
    if ! [ "files/$2" -ef "$1" ]; then
        ln -sfn "$1" "files/$2" || exit 1
    fi
}

# store_in_memory NAME: stores stdin in the current directory, which only root can enter.
store_in_memory() {
    cat >"$1.$$" || exit 1
    mv -f "$1.$$" "$1" || exit 1
}

# store_on_disk NAME: also keeps a copy for the next boot. If that fails, it only sets $failed: a full disk must not
# keep a watcher from being armed.
store_on_disk() {
    store_in_memory "$1"
    (copy_file "$1" "$stored/$1" 600) || failed=true
    watch_file "$stored/$1" "$1"
}
