# shellcheck shell=sh
# Prints the command that repairs something on this server, with its own package manager or time service.
# $1 is "clock", or the name of a missing package.
if [ "$1" != clock ]; then
    for manager in apt dnf yum zypper; do
        ! command -v $manager >/dev/null || { echo "$manager install $1" && exit; }
    done
    ! command -v apk >/dev/null || { echo "apk add $1" && exit; }
    ! command -v pacman >/dev/null || { echo "pacman -S $1" && exit; }
    exit 1
fi
! command -v chronyc >/dev/null || { echo "chronyc makestep" && exit; }
for unit in ntpsec ntpd ntp systemd-timesyncd; do
    ! systemctl cat $unit.service >/dev/null 2>&1 || { echo "systemctl enable $unit && systemctl restart $unit" && exit; }
done
exit 1
