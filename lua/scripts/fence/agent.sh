# shellcheck shell=sh
# Runs the ClusterLabs fence agent $1 with the action $2: status, off or on. Its parameters come on stdin and go to its
# stdin, because everybody can read a command line. $3 names the parameter for $BATON_FENCE_SECRET.
# The status exits with 0 if the power is on, and with 3 only if it is proven off.
agent=$1 action=$2
parameters=$(
    cat
    [ -z "$3" ] || printf '%s=%s\n' "$3" "$BATON_FENCE_SECRET"
)
unset BATON_FENCE_SECRET

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

command -v "$agent" >/dev/null || fail "$agent is not installed; correct the name, or install fence-agents"

# An agent skips an unknown parameter, and may then act on the wrong machine. It also logs the skipped line to syslog,
# even a password. So the names are first compared with the agent's metadata.
known=$(echo action=metadata | "$agent" 2>/dev/null | sed -n 's/.*<parameter name="\([^"]*\)".*/\1/p' | tr - _)
[ "$(printf '%s' "$parameters" | grep -cv '^[A-Za-z0-9_-]*=')" = 0 ] || fail "the secret has more than one line"
for name in $(printf '%s\n' "$parameters" | sed 's/=.*//'); do
    [ -n "$known" ] || break
    if ! printf '%s\n' "$known" | grep -qxF -- "$(printf '%s' "$name" | tr - _)"; then
        fail "$agent has no parameter \"$name\"; see: man ${agent##*/}"
    fi
done

run_agent() {
    output=$(printf '%s\naction=%s\n' "$parameters" "$1" | "$agent" 2>&1)
    code=$?
    last=$(printf '%s\n' "$output" | grep -vE "^[[:space:]]*$|Please use '-h' for usage" | tail -n 1)
    last="${agent##*/} $1 ended with $code${last:+: ${last#*ERROR: }}"
}

run_agent "$action"
if [ $code = 0 ]; then
    exit 0
fi
# Exit code 2 means "off". Shells and Python also exit with 2 for a broken program, so the output must confirm it.
[ "$action $code" = "status 2" ] || fail "$last"
printf '%s\n' "$output" | grep -qx 'Status: OFF' || fail "$last"
[ "${agent##*/}" = fence_virsh ] || exit 3
# fence_virsh also reports "off" if the host can't run virsh. In that case its list of machines is empty.
run_agent list
if [ $code = 0 ] && printf '%s\n' "$output" | grep -q '^[^ ]*,$'; then
    exit 3
fi
fail "fence_virsh lists no machine; check that its user can run virsh on the host ($last)"
