# shellcheck shell=sh
# Follows common.sh.
# Exits with 3 if DRBD's settings are unsafe, and with 4 if DRBD is not up now or after a boot. Prints why.
if ! command -v drbdadm >/dev/null; then
    echo 'drbd-utils is not installed'
    exit 4
fi
read_state
if [ "$role" = none ]; then
    echo "the DRBD resource $name is not up"
    exit 4
fi
check_settings || exit 3
[ -d /run/systemd/system ] || exit 0
target=$(systemd-escape --template=drbd@.target "$name")
if ! systemctl --quiet is-enabled "$target" drbd.service 2>/dev/null; then
    printf '%s\n' "nothing brings DRBD up at boot: systemctl enable '$target'"
    exit 4
fi
