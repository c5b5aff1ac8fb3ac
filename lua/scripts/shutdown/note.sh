# shellcheck shell=sh
# shellcheck disable=SC2016  # follows linux/share_users.sh and linux/sign.sh
# Writes or reads ($1) the note $2 on the share, with the signing key on stdin. The note has the ID of the boot that a
# node has ended with all resources stopped, for a controller that was down at that time. Reading prints that ID, but
# only if its signature is right.
name=${2##*/}
export LC_ALL=C # The shutdown unit has the system's locale, and test_root_squash reads an error message.

read_note() {
    find_fence_path "$1" &&
        run_in "${path%/*}" 'exec dd if="$1" iflag=nofollow,nonblock bs=128 count=1 status=none' "$name"
}

write_note() { # PATH TEXT
    find_fence_path "$1" create &&
        run_in "${path%/*}" 'rm -rf -- "$1" && echo "$2" | dd of="$1" conv=excl,fsync status=none' "$name" "$2"
}

if [ "$1" = read ]; then
    note=$(read_note "$2" </dev/null) || exit
    boot=${note%% *}
    signature=$(sign "$name $boot") || exit
    [ "$note" = "$boot $signature" ] || exit
    echo "$boot"
else
    read -r boot </proc/sys/kernel/random/boot_id
    signature=$(sign "$name $boot") || exit
    write_note "$2" "$boot $signature" </dev/null
fi
