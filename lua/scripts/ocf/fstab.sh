# shellcheck shell=sh
# Exits with 3 if /etc/fstab mounts the directory $1 at boot or on demand.
options=$(findmnt --fstab --noheadings --output OPTIONS --mountpoint "$1" 2>/dev/null) || exit 0
case ,$options, in
*,x-systemd.automount,*) exit 3 ;;
*,noauto,*) ;;
*) exit 3 ;;
esac
