# shellcheck shell=sh
# shellcheck disable=SC2154  # follows linux/mounts.sh
# Prints the number of each path among $3, $4 … that is no longer a finding. The lines of $1 are the directories that
# move. A path is cured if it is missing or leads into one of them; among the first $2 paths, only if it is missing.
export LC_ALL=C
storage=$1 stored_count=$2
shift 2

# Prints the device of an existing path, and its path within that file system. The two are the same for a bind mount.
print_origin() {
    resolve_mount "$1" && printf '%s %s/%s\n' "$mount_device" "${mount_root%/}" "${mount_rest:+$mount_rest/}"
}

is_on_storage() {
    origin=$(print_origin "$1") || return
    printf '%s\n' "$origins" | {
        while IFS= read -r top; do
            case $origin in "${top:-none}"*) exit 0 ;; esac
        done
        exit 1
    }
}

# Only this error proves it. A dangling link is not missing, and "?" may stand for a control character.
is_missing() {
    case $1 in *'?'*) return 1 ;; esac
    case $(stat -- "$1" 2>&1 >/dev/null) in *': No such file or directory'*) return 0 ;; esac
    return 1
}

origins=$(printf '%s\n' "$storage" | while IFS= read -r directory; do print_origin "$directory"; done 2>/dev/null)
number=0
for path; do
    number=$((number + 1))
    if [ $number -le "$stored_count" ]; then
        # Without the share or disk, the directory above is missing too, or is an empty mount point.
        is_missing "$path" && [ -n "$(find "${path%/*}/" -mindepth 1 -print -quit)" ] && echo $number
    elif is_missing "$path" || is_on_storage "$path"; then
        echo $number
    fi
done
exit 0
