# shellcheck shell=sh
# Prints the command that repairs something on this server, with its own package manager or time service.
# $1 is "clock", or the name of a missing package.
if [ "$1" != clock ]; then
    for manager in apt dnf yum zypper; do
        if command -v $manager >/dev/null; then
            echo "$manager install $1"
            exit
        fi
    done
    if command -v apk >/dev/null; then
        echo "apk add $1"
        exit
    fi
    if command -v pacman >/dev/null; then
        echo "pacman -S $1"
        exit
    fi
    exit 1
fi
if command -v chronyc >/dev/null; then
    echo "chronyc makestep"
    exit
fi
for unit in ntpsec ntpd ntp systemd-timesyncd; do
    if systemctl cat $unit.service >/dev/null 2>&1; then
        echo "systemctl enable $unit && systemctl restart $unit"
        exit
    fi
done
exit 1
