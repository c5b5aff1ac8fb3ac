# shellcheck shell=sh
# Runs all status checks of a group. $1 is "true" if a check may reuse a cached result, else "false". The other
# arguments are commands, each preceded by the number of its arguments. Each line of output (stdout or stderr) of
# command number N is printed as "N LINE". A command that fails is followed by "N exit CODE".

# Runs the command that consists of the next $1 arguments. An `sh -c` script is evaluated, to save starting a shell.
run_command() {
    words='' i=1
    while [ "$i" -le "$1" ]; do
        i=$((i + 1))
        words="$words \"\${$i}\""
    done
    eval "set -- $words"
    if [ "$1 $2 $4" != 'sh -c sh' ]; then
        exec "$@"
    fi
    script=$3
    shift 4
    eval "$script"
}

# print_numbered NUMBER TEXT: prints each line of the text after the number.
print_numbered() {
    newline='
'
    rest=$2
    while [ -n "$rest" ]; do
        line=${rest%%"$newline"*}
        printf '%s %s\n' "$1" "$line"
        rest=${rest#"$line"}
        rest=${rest#"$newline"}
    done
}

# shellcheck disable=SC2034  # for the checks; status_request.lua sets $status_timeout
{
    may_reuse=$1
    IFS=. read -r now _ </proc/uptime
    wait_until=$((now + (${status_timeout%.*} + 2) / 2)) # the uptime until which a check may wait for a background job
}
shift
item=0
while [ $# -gt 0 ]; do
    item=$((item + 1))
    output=$(
        exec </dev/null 2>&1 # Without exec, a background job would inherit saved streams.
        run_command "$@"
    )
    code=$?
    shift $(($1 + 1))
    print_numbered "$item" "$output"
    if [ $code != 0 ]; then
        echo "$item exit $code"
    fi
done
