# shellcheck shell=sh
# Exits with 3 if the unit or init script $1 starts at boot, and with 0 if it does not.
if ! command -v systemctl >/dev/null; then
    set -- /etc/rc[2-5].d/S[0-9][0-9]"${1%.service}"
    [ -e "$1" ] && echo enabled && exit 3
    exit 0
fi
output=$(systemctl is-enabled "$1" 2>&1)
echo "$output"
case $output in
enabled | enabled-runtime | alias) exit 3 ;;
disabled | static | indirect | masked | masked-runtime | linked | generated) exit 0 ;;
*"No such file"*) exit 0 ;;
esac
echo "$output" >&2
exit 1
