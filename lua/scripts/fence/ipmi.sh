# shellcheck shell=sh
# Runs "ipmitool chassis power $1" with the options that follow. The password is in $IPMITOOL_PASSWORD.
# The status exits with 0 if the power is on, and with 3 only if it is proven off.
action=$1
shift

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

command -v ipmitool >/dev/null || fail "ipmitool is not installed on the controller"
# Older BMCs never answer ipmitool's first request, so ipmitool's own retries would slow down every call.
run_ipmitool() { output=$(ipmitool -E -N 1 -R 1 "$@" chassis power "$action" 2>&1 </dev/null); }
run_ipmitool "$@" || run_ipmitool "$@" || fail "$output"
[ "$action" = status ] || exit 0
case $output in
*"Chassis Power is on"*) exit 0 ;;
*"Chassis Power is off"*) exit 3 ;;
esac
fail "ipmitool has printed no power status: $output"
