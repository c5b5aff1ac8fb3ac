# shellcheck shell=sh
# shellcheck disable=SC2154  # follows linux/mounts.sh
# Prints the device or export of an existing path, followed by its path there. NFS shows a bind mount's directory as a
# part of the source, and other file systems as the root.
print_source() {
    resolve_mount "$1" && printf '%s\n' "${mount_source%/}${mount_root%/}${mount_rest:+/$mount_rest}"
}
