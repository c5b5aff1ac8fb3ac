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
run_ipmitool() { output=$(ipmitool -E "$@" chassis power "$action" 2>&1 </dev/null); }

# ipmitool chooses between the cipher suites 17 and 3 by a request that older BMCs never answer, and waits for all its
# retries. So the first attempt names the suite. It is also short, because a server without power has no BMC either, and
# the next fence waits. Only a BMC that has answered gets a second, patient attempt.
if ! run_ipmitool -v -C 17 -N 2 -R 1 "$@"; then
    case $output in
    *'Get Auth Capabilities'* | *'Get Channel Authentication Capabilities'*)
        fail "the BMC does not answer: $(printf '%s\n' "$output" | tail -n 1)"
        ;;
    *'Error in open session response'*) set -- -C 3 "$@" ;;
    esac
    run_ipmitool -N 4 -R 2 "$@" || fail "$output"
fi
[ "$action" = status ] || exit 0
case $output in
*"Chassis Power is on"*) exit 0 ;;
*"Chassis Power is off"*) exit 3 ;;
esac
fail "ipmitool has printed no power status: $output"
