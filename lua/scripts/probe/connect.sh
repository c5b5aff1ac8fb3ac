# shellcheck shell=sh
# shellcheck disable=SC2016  # for bash
# Connects to the port $4 of the address $2, or of $3 if the last digit of $1 is 1. Sends the printf format $5, and
# reads $6 bytes, which must begin with $7. Exits with 4 if there is no connection within 2 s.
case $1 in *1) host=$3 ;; *) host=$2 ;; esac
output=$(timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf : && printf "$2" >&3 || exit
    [ "$3" = 0 ] || { IFS= read -r -N "$3" answer <&3 && [[ $answer == "$4"* ]]; }' "$host" "$4" "$5" "$6" "$7")
code=$?
[ "$code$output" != 124 ] || exit 4
[ $code = 0 ]
