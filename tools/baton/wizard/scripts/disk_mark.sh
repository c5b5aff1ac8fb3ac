# shellcheck shell=sh
# shellcheck disable=SC2016  # scripts for inner shells
# Tests whether two servers have the same disk: one writes a random mark, and the other reads it past all caches. A clone
# has the UUID of its original, and in a virtual machine often its serial number too. Follows linux/mounts.sh.

find_volume_group() { lvs --foreign --noheadings -o vg_name -- "$1" 2>/dev/null | tr -d ' ' | grep .; }

# run_on_disk DEVICE SCRIPT "MARK USE": runs the script in the device's file system, with the mark as its argument. With
# the use "idle", no server has mounted the device, and it is mounted only for the script.
run_on_disk() {
    targets=$(list_device_mounts "$1") || return
    if [ -n "$targets" ]; then
        (cd -- "$(printf '%s\n' "$targets" | head -n 1)" && sh -c "$2" sh "${3% *}")
    elif [ "${3#* }" = idle ]; then
        unshare --mount sh -c '
            if ! error=$(mount -- "$1" /tmp 2>&1); then
                printf "%s\n" "$error" | head -n 1 >&2
                exit 1
            fi
            (cd /tmp && sh -c "$2" sh "$3")
            status=$?
            umount /tmp && exit $status' sh "$1" "$2" "${3% *}"
    else
        printf '%s\n' "$1 is in use, but not mounted" >&2
        return 1
    fi
}

# Prints the 8 KiB around the sector $2 of the device $1.
read_sector() { run_limited 60 dd if="$1" iflag=direct bs=4096 skip=$(($2 / 8)) count=2 status=none; }

# write_mark DEVICE "MARK USE": reports the mark's place: a sector, or "lvm" for a tag of the volume group. Reports none
# if the file system does not tell where a file is, like Btrfs.
write_mark() {
    if volume_group=$(find_volume_group "$1"); then
        vgchange --addtag "${2% *}" -- "$volume_group" >&2 && echo 'mark lvm'
        return
    fi
    extents=$(run_on_disk "$1" 'printf %-4096s "$1" | dd of=".$1" conv=excl,fsync oflag=nofollow status=none || exit
        PATH=$PATH:/usr/sbin:/sbin filefrag -e -b512 ".$1" || :' "$2") || return
    sector=$(printf '%s\n' "$extents" | awk -F '[:.]+' '$1 ~ /^ *0$/ { printf "%.0f", $4 }')
    if [ -n "$sector" ] && read_sector "$1" "$sector" | grep -aqF -- "${2% *}"; then
        echo "mark $sector"
    fi
}

# print_mark DEVICE "PLACE MARK"
print_mark() {
    if [ "${2% *}" = lvm ]; then
        found=$(lvs --foreign --noheadings -o vg_tags -- "$1") || exit
    else
        found=$(read_sector "$1" "${2% *}" | tr -cd '[:alnum:]-')
    fi
    case $found in *"${2#* }"*) echo 'sees-mark yes' ;; esac
}

# remove_mark DEVICE "MARK USE"
remove_mark() {
    if volume_group=$(find_volume_group "$1"); then
        vgchange --deltag "${2% *}" -- "$volume_group" >&2
    else
        run_on_disk "$1" 'rm -f -- ".$1"' "$2"
    fi
}
