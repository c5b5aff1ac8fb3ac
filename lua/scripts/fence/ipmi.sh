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

# Sets $output, and $outcome to done, unanswered, other-suite, denied or failed.
run_ipmitool() { # OPTION…
    output=$(ipmitool -E -v "$@" chassis power "$action" 2>&1 </dev/null)
    case $?:$output in
    0:*) outcome='done' ;;
    *'Get Auth Capabilities'* | *'Get Channel Authentication Capabilities'*) outcome=unanswered ;;
    *'Error in open session response'*) outcome=other-suite ;;
    *'HMAC is invalid'* | *'unauthorized name'*) outcome=denied ;;
    *) outcome=failed ;;
    esac
}

# ipmitool chooses between the cipher suites 17 and 3 by a request that older BMCs never answer, and waits for all its
# retries. So the suite is named. The first attempts are short, because a server without power has no BMC either, and
# the next fence waits. Only a BMC that has answered gets a long attempt.
run_ipmitool -C 17 -N 2 -R 1 "$@"
[ $outcome != unanswered ] || run_ipmitool -C 17 -N 1 -R 1 "$@"
case $outcome in
other-suite) run_ipmitool -C 3 -N 4 -R 2 "$@" ;;
failed) run_ipmitool -N 4 -R 2 "$@" ;;
esac
[ $outcome = 'done' ] || fail "$(printf '%s\n' "$output" | tail -n 2 | paste -sd ' ')"
[ "$action" = status ] || exit 0
case $output in
*"Chassis Power is on"*) exit 0 ;;
*"Chassis Power is off"*) exit 3 ;;
esac
fail "ipmitool has printed no power status: $output"
