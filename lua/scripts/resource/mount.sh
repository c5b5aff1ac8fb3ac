# shellcheck shell=sh
# Mounts the directory $1 as configured in /etc/fstab; through systemd if it runs, so that all processes see the mount.
if [ -d /run/systemd/system ]; then
    exec systemctl start -- "$(systemd-escape --path --suffix=mount -- "$1")"
fi
exec mount -- "$1"
