# shellcheck shell=sh
# Prints those of the paths $2 … that are directories which may contain mail. System directories exist on every server,
# and are skipped unless they belong to the owner of the service's folder $1.
owner=$(stat -Lc %u -- "$1") || exit 1
shift
for path; do
    [ -d "$path" ] || continue
    case $path in
    /bin/* | /boot/* | /dev/* | /etc/* | /lib/* | /lib32/* | /lib64/* | /proc/* | /run/* | /sbin/* | /sys/* | /tmp/* | \
        /usr/* | /var/log* | /var/*/log*)
        if [ "$owner" = 0 ] || [ "$(stat -Lc %u -- "$path")" != "$owner" ]; then
            continue
        fi
        ;;
    esac
    printf '%s\n' "$path"
done
