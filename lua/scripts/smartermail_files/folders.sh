# shellcheck shell=sh
# $1: a folder of the service's. Folders of the system are on each Linux server, and no place for mail, but for those
# that belong to the service's own user.
owner=$(stat -Lc %u -- "$1") || exit 1
shift
for path; do
    [ -d "$path" ] || continue
    case $path in
    /bin/* | /boot/* | /dev/* | /etc/* | /lib/* | /lib32/* | /lib64/* | /proc/* | /run/* | /sbin/* | /sys/* | /tmp/* | \
        /usr/* | /var/log* | /var/*/log*) [ "$owner" != 0 ] && [ "$(stat -Lc %u -- "$path")" = "$owner" ] || continue ;;
    esac
    printf '%s\n' "$path"
done
