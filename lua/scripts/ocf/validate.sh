# shellcheck shell=sh
# Follows common.sh.
# For preflight. Exits with 3 if the parameters don't match the agent's meta-data. Exits with 4, and prints the reason
# and the output, if validate-all fails. OCF_CHECK_LEVEL=10 includes the host's checks (OCF 1.1, "Check Levels").
if ! command -v flock >/dev/null; then
    echo 'flock (util-linux) is not installed' >&2
    exit 1
fi
lock_agent validate-all
if [ -n "$problem" ]; then
    printf '%s\n' "$problem"
    exit 3
fi
if [ "$validate_timeout" = 0 ]; then
    exit 0
fi
run_action validate-all $((validate_timeout > 60 ? validate_timeout : 60)) 0 'nice env OCF_CHECK_LEVEL=10'
case $code in 0 | 3) exit 0 ;; esac
read_reason
printf '%s\n' "validate-all exits with $code${reason:+: $reason}"
head -c 4000 "$state/output"
exit 4
