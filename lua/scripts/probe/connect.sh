# shellcheck shell=sh
# shellcheck disable=SC2016  # for bash
# Connects to the port $2 of the address $1. Sends the printf format $3, and reads $4 bytes, which must begin with $5.
# Exits with 4 if there is no connection within 2 s.
output=$(timeout 2 bash -c '
    exec 3<>"/dev/tcp/$0/$1" || exit
    printf connected
    printf "$2" >&3 || exit
    if [ "$3" = 0 ]; then
        exit 0
    fi
    IFS= read -r -N "$3" answer <&3 || exit
    [[ $answer == "$4"* ]]' "$@")
code=$?
if [ $code = 124 ] && [ -z "$output" ]; then
    exit 4
fi
[ $code = 0 ]
